package jsonio

import (
	"io"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// In a task, the next block is read while the records of the last one are. A reader may be closed meanwhile.
func TestReadAhead(t *testing.T) {
	const records = 100_000
	for name, text := range map[string]string{
		"lines": strings.Repeat("{\"User\":\"a\",\"N\":1}\n", records),
		"array": "[" + strings.Repeat("{\"User\":\"a\",\"N\":1},", records) + "]",
	} {
		for _, stop := range []int{1, records} {
			err := inputtest.InTask(t, func(task *exec.Task) error {
				job := engine.NewJob("test")
				Read[event](job, "in.json")
				r, err := job.Program()[0].Open(task, plan.Split{Files: []plan.FileRange{storagetest.Put(name, []byte(text))}})
				if err != nil {
					return err
				}
				n := 0
				for n < stop {
					rec, err := r.Next()
					if err != nil {
						return err
					}
					n += int(rec.NumRows())
					rec.Release()
				}
				if stop == records {
					if _, err := r.Next(); err != io.EOF || n != records {
						t.Errorf("%s: %d records, error %v", name, n, err)
					}
				}
				return r.Close()
			})
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}
