// Connected copies numbers from a connector to a connector, both in the directory that is its argument. A plan lasts as long as its process
// holds a lock. Files in the directory control the job: see gate.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"fletch/connector"
	"fletch/engine"
	"fletch/local"
)

const splits, perSplit = 8, 1000

// split has every eighth number, in an order that depends on the plan. So two plans don't fit together.
type split struct {
	Plan  string
	Index int
}

func Job(args []string) (*engine.Job, error) {
	dir := args[0]
	job := engine.NewJob("connected")
	numbers := connector.Read(job, connector.Source[string, split]{
		Name: "numbers",
		Plan: func(ctx context.Context) (all []connector.Split[split], err error) {
			lock, err := os.Create(filepath.Join(dir, "plan-"+rand.Text()))
			if err != nil {
				return nil, connector.Permanent(err)
			}
			context.AfterFunc(ctx, func() { lock.Close() })
			for i := range splits {
				all = append(all, connector.Split[split]{Value: split{lock.Name(), i}})
			}
			return all, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX)
		},
		Read: func(ctx context.Context, s split, emit func(string) error) (err error) {
			if s.Index == splits-1 {
				err = gate(ctx, dir, "read")
			}
			if !held(s.Plan) {
				return connector.ErrPlanLost
			}
			for n := s.Index; n < splits*perSplit && err == nil; n += splits {
				err = emit(fmt.Sprint(filepath.Base(s.Plan), " ", n))
			}
			return err
		},
	})
	staging := func(id string) string { return filepath.Join(dir, "staging-"+id) }
	connector.Write(engine.Repartition(numbers, 3), connector.Sink[string, string]{
		Name:  "a log",
		Begin: func(_ context.Context, id string) error { return os.MkdirAll(staging(id), 0o700) },
		Write: func(ctx context.Context, id, attempt string, lines iter.Seq[string]) (string, error) {
			if err := gate(ctx, dir, "write"); err != nil {
				return "", err
			}
			var text []byte
			for line := range lines {
				text = fmt.Appendln(text, line)
			}
			return attempt, os.WriteFile(filepath.Join(staging(id), attempt), text, 0o600)
		},
		Commit: func(ctx context.Context, id string, attempts []string) (err error) {
			if _, err := os.Stat(filepath.Join(dir, "locked")); err == nil {
				return connector.RolledBack(errors.New("the log is locked"))
			}
			var all []byte
			for _, attempt := range attempts {
				text, unread := os.ReadFile(filepath.Join(staging(id), attempt))
				all, err = append(all, text...), errors.Join(err, unread)
			}
			draft := filepath.Join(staging(id), rand.Text())
			if err = errors.Join(err, os.WriteFile(draft, all, 0o600)); err == nil {
				err = os.Rename(draft, filepath.Join(dir, "result"))
			}
			return errors.Join(err, gate(ctx, dir, "commit"))
		},
		Cleanup: func(_ context.Context, id string) error { return os.RemoveAll(staging(id)) },
	})
	return job, nil
}

func held(plan string) bool {
	f, err := os.Open(plan)
	if err != nil {
		return false
	}
	defer f.Close()
	return syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != nil
}

// gate waits while a file exists, and creates another one to say so.
func gate(ctx context.Context, dir, name string) error {
	for path := filepath.Join(dir, name); ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
		if _, err := os.Stat(path); err != nil {
			return nil
		}
		if err := os.WriteFile(path+".reached", nil, 0o600); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func main() { local.Main(Job) }
