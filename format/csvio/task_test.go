package csvio

import (
	"errors"
	"io"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// open opens the job's only source.
func open(task *exec.Task, in plan.FileRange) (exec.Source, error) {
	job := engine.NewJob("test")
	Read[int](job, "in.csv")
	return job.Program()[0].Open(task, plan.Split{Files: []plan.FileRange{in}})
}

// numbersFile returns a file of several chunks, with an error at the end.
func numbersFile(t *testing.T, name string) plan.FileRange {
	content := []byte("value\n")
	for range 400_000 {
		content = append(content, "12\n"...)
	}
	content = append(content, "x\n"...)
	if name[len(name)-1] == 't' { // .zst
		content = storagetest.Zip(t, ".zst", content)
	}
	return storagetest.Put(name, content)
}

// If a reader is closed while it reads ahead, the read finishes before the file is closed.
func TestCloseWhileReading(t *testing.T) {
	for _, name := range []string{"ahead", "ahead.zst"} {
		err := inputtest.InTask(t, func(task *exec.Task) error {
			r, err := open(task, numbersFile(t, name))
			if err != nil {
				return err
			}
			rec, err := r.Next()
			if err != nil {
				return err
			}
			rec.Release()
			return r.Close()
		})
		if err != nil {
			t.Error(err)
		}
	}
}

// Lines are counted in parallel with the coroutine. A cancelled attempt does not wait for the count.
func TestErrorInTask(t *testing.T) {
	stop := errors.New("stop")
	for _, cancel := range []bool{false, true} {
		err := inputtest.InTask(t, func(task *exec.Task) error {
			r, err := open(task, numbersFile(t, "mistake"))
			if err != nil {
				return err
			}
			for err == nil {
				var rec interface{ Release() }
				if rec, err = r.Next(); err == nil {
					rec.Release()
				}
				if cancel {
					task.Coroutine.Cancel(stop)
				}
			}
			return errors.Join(err, r.Close())
		})
		switch {
		case !cancel:
			faulttest.Want(t, err, fault.User, `test://mistake line 400002, column 1 (value): "x" is not a valid int64`)
		case errors.Is(err, io.EOF) || !errors.Is(err, stop) && fault.ClassOf(err) != fault.User:
			t.Errorf("error %v of a cancelled attempt", err)
		}
	}
}
