package local

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/fileio"
	"fletch/format/textio"
	"fletch/internal/base/files/storagetest"
	"fletch/report"
)

// Each job stops in the middle of a compressed file until its progress says so.
func TestProgressWithinFile(t *testing.T) {
	var text []byte
	for i, random := 0, rand.New(rand.NewPCG(1, 2)); i < 200_000; i++ {
		text = fmt.Appendf(text, "%06d %040x\n", i, random.Uint64())
	}
	in := filepath.Join(t.TempDir(), "in.gz")
	os.WriteFile(in, storagetest.Zip(t, ".gz", text), 0o644)
	for name, read := range map[string]func(job *engine.Job, pause func()) engine.Dataset[string]{
		"lines": func(job *engine.Job, pause func()) engine.Dataset[string] {
			return engine.Filter(textio.Read(job, in), func(line string) bool {
				if line[:6] == "100000" {
					pause()
				}
				return false
			})
		},
		"stream": func(job *engine.Job, pause func()) engine.Dataset[string] {
			return fileio.Process(job, in, func(_ *engine.Task, _ fileio.File, r io.Reader, _ func(string)) error {
				defer pause()
				_, err := io.CopyN(io.Discard, r, int64(len(text)/2))
				return err
			}, fileio.Decompress())
		},
	} {
		job, shown := engine.NewJob(name), make(chan struct{})
		textio.Write(read(job, func() {
			select {
			case <-shown:
			case <-time.After(time.Minute):
				t.Errorf("%s: the progress does not show the middle of the file", name)
			}
		}), filepath.Join(t.TempDir(), "out"))
		resume := sync.OnceFunc(func() { close(shown) })
		if _, err := run(t.Context(), job, Config{}, func(j report.Job) {
			if len(j.Stages) > 0 && j.Stages[0].Progress > 0.45 && j.Stages[0].Progress < 0.7 {
				resume()
			}
		}); err != nil {
			t.Fatal(err)
		}
	}
}
