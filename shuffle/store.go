package shuffle

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/sys/vfs"
)

// errClosed means that the Store has been closed.
var errClosed = errors.New("shuffle store is closed")

// Store holds the shuffle outputs of one process.
type Store struct {
	config  Config
	budget  byteBudget // of frames in memory
	ahead   byteBudget // of what Readers fetch before they need it
	epochs  epochs
	network bottleneck
	disk    bottleneck
	files   files
	spare   spareBuffers
	madeDir bool

	mu struct {
		sync.RWMutex
		closed  bool
		writers map[string]*Writer // neither committed nor discarded, by attempt
		outputs map[string]*output // committed, by attempt
	}
}

// NewStore returns an empty Store.
func NewStore(config Config) (*Store, error) {
	config.setDefaults()
	s := &Store{config: config, files: osFiles}
	s.network.limit, s.disk.limit = networkEvidence, diskEvidence
	s.SetMemory(config.MemoryBytes, config.AheadBytes)
	s.mu.writers = map[string]*Writer{}
	s.mu.outputs = map[string]*output{}
	if _, err := vfs.Stat(config.Dir); errors.Is(err, fs.ErrNotExist) {
		s.madeDir = true
	}
	if err := vfs.MkdirAll(config.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("make shuffle directory: %w", err)
	}
	return s, nil
}

// SetMemory changes Config.MemoryBytes and Config.AheadBytes. A Writer that then holds too much spills when it next encodes a frame.
func (s *Store) SetMemory(memoryBytes, aheadBytes int64) {
	s.budget.set(memoryBytes)
	s.ahead.set(aheadBytes)
}

// ExcessBytes returns by how much the blocks in memory exceed their limit. Committed ones stay there when SetMemory lowers it.
func (s *Store) ExcessBytes() int64 {
	s.budget.mu.Lock()
	defer s.budget.mu.Unlock()
	return max(s.budget.mu.used-s.budget.mu.limit, 0)
}

// NewWriter returns a Writer for an attempt, which takes the memory for what it collects from share. The attempt's name must be unique in
// the Store, and becomes the name of a file.
func (s *Store) NewWriter(c *coro.Coroutine, share *budget.Share, attempt string) (*Writer, error) {
	if attempt == "" || strings.HasPrefix(attempt, ".") || strings.ContainsAny(attempt, "/\\,\x00") {
		return nil, fmt.Errorf("shuffle: attempt %q can't be the name of a file", attempt)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.closed {
		return nil, errClosed
	}
	if s.mu.writers[attempt] != nil || s.mu.outputs[attempt] != nil {
		return nil, fmt.Errorf("shuffle: attempt %s has already written", attempt)
	}
	final := filepath.Join(s.config.Dir, FileName(attempt))
	w := &Writer{
		store:   s,
		c:       c,
		share:   share,
		attempt: attempt,
		file:    pendingFile{files: &s.files, disk: &s.disk, temporary: final + ".tmp", final: final},
	}
	s.mu.writers[attempt] = w
	return w, nil
}

// NewReader returns a Reader of the partitions lo to hi-1 of an exchange. For each partition it reads the blocks of the producers in the
// given order.
func (s *Store) NewReader(c *coro.Coroutine, producers []Producer, exchange int, schema *arrow.Schema, lo, hi int) *Reader {
	return &Reader{
		c: c, store: s, producers: producers, exchange: exchange, partition: lo, hi: hi,
		decoder: newDecoder(schema),
	}
}

// commit makes out the output of w's attempt.
func (s *Store) commit(w *Writer, out *output) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.closed {
		return errClosed
	}
	delete(s.mu.writers, w.attempt)
	s.mu.outputs[w.attempt] = out
	return nil
}

// forget ends a Writer that has left nothing in the Store.
func (s *Store) forget(w *Writer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.mu.writers, w.attempt)
}

// fileAt returns the output of an attempt at path, with the Store's way to open files.
func (s *Store) fileAt(attempt, path string) *File {
	return &File{attempt: attempt, name: path, files: &s.files}
}

// output returns an output on this machine that the Store knows, or nil.
func (s *Store) output(attempt string) *output {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.mu.outputs[attempt]
}

// outputsOf is output for each producer on this machine. It locks once, because every task of a stage asks for all of them.
func (s *Store) outputsOf(producers []Producer) (attempts []string, outputs []*output) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, p := range producers {
		if p.Worker == "" {
			attempts, outputs = append(attempts, p.Attempt), append(outputs, s.mu.outputs[p.Attempt])
		}
	}
	return attempts, outputs
}

// find returns an output on this machine, or nil. It also looks for one that another Store has written.
func (s *Store) find(c *coro.Coroutine, attempt string) (*output, error) {
	if out := s.output(attempt); out != nil || !s.config.Durable {
		return out, nil
	}
	f := s.fileAt(attempt, filepath.Join(s.config.Dir, FileName(attempt)))
	if s.config.Find != nil {
		switch memfd, err := s.config.Find(c, attempt); {
		case err != nil:
			return nil, fmt.Errorf("find output of attempt %s: %w", attempt, err)
		case memfd != nil:
			f = FileIn(attempt, memfd)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.closed || s.mu.outputs[attempt] != nil { // another call has found it meanwhile
		return s.mu.outputs[attempt], f.release()
	}
	s.mu.outputs[attempt] = &output{file: f}
	return s.mu.outputs[attempt], nil
}

// Expire forgets the committed outputs of the chosen attempts, and deletes them unless they are Durable. Their Readers
// fail with a LostError, or go on with what they already hold.
func (s *Store) Expire(chosen func(attempt string) bool) (err error) {
	var outputs []*output
	s.mu.Lock()
	for attempt, out := range s.mu.outputs {
		if chosen(attempt) {
			outputs = append(outputs, out)
			delete(s.mu.outputs, attempt)
		}
	}
	s.mu.Unlock()
	for _, out := range outputs {
		err = errors.Join(err, s.drop(out))
	}
	return err
}

// drop returns the memory that out takes, and deletes its file unless that is Durable.
func (s *Store) drop(out *output) error {
	s.budget.give(out.held)
	if out.file == nil {
		return nil
	}
	end := out.file.Remove
	if s.config.Durable {
		end = out.file.release
	}
	if err := end(); err != nil {
		return fmt.Errorf("remove shuffle output: %w", err)
	}
	return nil
}

// Close removes everything that the Store has created, except committed outputs if they are Durable. The coroutines of its Writers and
// Readers must have ended.
func (s *Store) Close() error {
	s.mu.Lock()
	writers, outputs := s.mu.writers, s.mu.outputs
	s.mu.closed = true
	s.mu.writers, s.mu.outputs = nil, nil
	s.mu.Unlock()
	var errs []error
	for _, w := range writers {
		w.releaseBudget()
		errs = append(errs, w.file.remove())
	}
	for _, out := range outputs {
		errs = append(errs, s.drop(out))
	}
	if s.madeDir && !s.config.Durable {
		// The directory stays if there are other files in it.
		if err := vfs.Remove(s.config.Dir); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
			errs = append(errs, fmt.Errorf("remove shuffle directory: %w", err))
		}
		s.madeDir = false
	}
	return errors.Join(errs...)
}

// errNoBlock means that an output has no such exchange or partition.
var errNoBlock = errors.New("the attempt did not write to this exchange and partition")

// output is what an attempt committed: in memory, or in a file.
type output struct {
	held   int64                 // of the Store's budget
	memory map[int][]memoryBlock // by exchange and partition; nil if the output is a file
	file   *File
}

// memoryBlock is a block whose frames are in memory. They are immutable.
type memoryBlock struct {
	frames [][]byte
	rows   int64
}

// block returns a block of an output in memory.
func (o *output) block(exchange, partition int) (memoryBlock, error) {
	if blocks := o.memory[exchange]; partition < len(blocks) {
		return blocks[partition], nil
	}
	return memoryBlock{}, errNoBlock
}
