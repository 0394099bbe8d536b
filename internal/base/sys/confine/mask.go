package confine

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"
)

// Masker hides more directories from a program that already runs. What the program has opened there stays open.
//
// It is a pair of sockets to the init process, which has kept its capabilities. Each list of directories gets one answer, both in JSON.
type Masker struct {
	ours, theirs *os.File
	answers      *json.Decoder
}

// NewMasker returns a masker for one Sandbox.
func NewMasker() (*Masker, error) {
	fds, err := maskerSockets()
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	c := &Masker{ours: os.NewFile(uintptr(fds[0]), "masker"), theirs: os.NewFile(uintptr(fds[1]), "masker")}
	c.answers = json.NewDecoder(c.ours)
	return c, nil
}

// maskRequest is what Hide sends to the init process.
type maskRequest struct {
	Dirs [][]byte // a string in JSON would have to be UTF-8
	Wait time.Duration
}

// Hide returns when the directories are hidden, or after Close. It ignores those that the program can't reach anyway. If a file system takes
// longer than wait, Hide returns an error, and its directories are hidden when it answers. One goroutine may call it at a time.
func (c *Masker) Hide(dirs []string, wait time.Duration) error {
	h := maskRequest{Wait: wait}
	for _, dir := range dirs {
		h.Dirs = append(h.Dirs, []byte(dir))
	}
	if err := json.NewEncoder(c.ours).Encode(h); err != nil {
		return err
	}
	var failed string
	if err := c.answers.Decode(&failed); err != nil || failed == "" {
		return err
	}
	return errors.New(failed)
}

// Close closes the sockets. Call it after the program has ended.
func (c *Masker) Close() error { return errors.Join(c.ours.Close(), c.theirs.Close()) }

// serveMasker runs in the init process. It serves requests until the other end is closed or this process ends.
func serveMasker(socket *os.File) {
	var begun sync.Map // directories that are hidden, or being hidden
	for requests := json.NewDecoder(socket); ; {
		var h maskRequest
		if requests.Decode(&h) != nil {
			return
		}
		done, waiting := make(chan error, len(h.Dirs)), 0
		for _, path := range h.Dirs {
			dir := string(path)
			if _, known := begun.LoadOrStore(dir, true); known {
				continue
			}
			waiting++
			go func() {
				masked, err := maskDirectory(dir)
				if !masked {
					begun.Delete(dir) // it may be there next time
				}
				done <- err
			}()
		}
		if json.NewEncoder(socket).Encode(collect(done, waiting, h.Wait)) != nil {
			return
		}
	}
}

// collect returns the text of the errors among some results.
func collect(done <-chan error, results int, wait time.Duration) string {
	var err error
	late := time.After(wait)
	for ; results > 0; results-- {
		select {
		case failed := <-done:
			err = errors.Join(err, failed)
		case <-late:
			return errors.Join(err, fmt.Errorf("the file system of %d directories does not answer", results)).Error()
		}
	}
	if err != nil {
		return err.Error()
	}
	return ""
}
