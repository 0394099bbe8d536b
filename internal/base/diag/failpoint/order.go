package failpoint

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/internal/base/sys/flock"
)

// Action is what happens at a point.
type Action string

// The actions.
const (
	Kill Action = "kill" // the process ends immediately
	Stop Action = "stop" // it stops until it receives SIGCONT
	Wait Action = "wait" // it continues after Order.For
	Fail Action = "fail" // it gets an error, if the point can return one
)

// Order says what to do at a point.
type Order struct {
	Action  Action
	Passage int           // at which passage from now on; the first is 1
	For     time.Duration // how long Wait waits
}

func (o Order) String() string {
	text := fmt.Sprint(o.Action, " ", o.Passage)
	if o.Action == Wait {
		text += " " + o.For.String()
	}
	return text
}

func parseOrder(text string) (Order, error) {
	words := append(strings.Fields(text), "", "")
	o := Order{Action: Action(words[0])}
	var err, waitErr error
	o.Passage, err = strconv.Atoi(words[1])
	if o.Action == Wait {
		o.For, waitErr = time.ParseDuration(words[2])
	}
	if err != nil || waitErr != nil || o.Passage < 1 || !slices.Contains([]Action{Kill, Stop, Wait, Fail}, o.Action) {
		return o, fmt.Errorf("%q is not a valid order: write \"kill 3\", \"stop 1\", \"fail 1\" or \"wait 1 500ms\"", text)
	}
	return o, nil
}

// Arm gives an order to the processes that use dir. It replaces an order for the same point that was not executed yet.
func Arm(dir string, p Point, o Order) error {
	path := filepath.Join(dir, string(p))
	if err := os.WriteFile(path+".new", []byte(o.String()+"\n"), 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// take counts a passage. If the order for the point is due, take removes the order, records it as fired, and returns
// it. Otherwise it returns nil.
func take(dir string, p Point) (*Order, error) {
	f, err := os.OpenFile(filepath.Join(dir, string(p)), os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close() // releases the lock
	if err := flock.Wait(context.Background(), f); err != nil {
		return nil, err
	}
	text, err := io.ReadAll(f)
	if err != nil || len(text) == 0 { // empty: the order was executed
		return nil, err
	}
	line, _, _ := strings.Cut(string(text), "\n")
	o, err := parseOrder(line)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Name(), err)
	}
	if o.Passage > 1 {
		o.Passage--
		return nil, rewrite(f, o)
	}
	return &o, errors.Join(note(dir, p, o), f.Truncate(0))
}

// rewrite replaces the order. Its first line is complete at any time, because another test action may kill the process.
func rewrite(f *os.File, o Order) error {
	n, err := f.WriteAt([]byte(o.String()+"\n"), 0)
	return errors.Join(err, f.Truncate(int64(n)))
}

// Firing is an executed order.
type Firing struct {
	At     time.Time
	PID    int
	Point  Point
	Action Action
}

const firedName = "fired"

func note(dir string, p Point, o Order) error {
	f, err := os.OpenFile(filepath.Join(dir, firedName), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(f, time.Now().UTC().Format(time.RFC3339Nano), os.Getpid(), p, o.Action)
	return errors.Join(err, f.Sync(), f.Close())
}

// Fired returns the executed orders, in order.
func Fired(dir string) (list []Firing, err error) {
	text, err := os.ReadFile(filepath.Join(dir, firedName))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		var f Firing
		var at string
		_, err := fmt.Sscan(line, &at, &f.PID, &f.Point, &f.Action)
		if err == nil {
			f.At, err = time.Parse(time.RFC3339Nano, at)
		}
		if err != nil {
			return nil, fmt.Errorf("read the executed orders: %q: %w", line, err)
		}
		list = append(list, f)
	}
	return list, nil
}
