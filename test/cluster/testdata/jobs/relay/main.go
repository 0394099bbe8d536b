// Package main is a job whose only reader of a large shuffle stops after its first record until it is released.
package main

import (
	"os"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/local"
)

// Job counts numbers by parity. Its arguments are the output, and the file that the reader creates and that releases it when it is removed.
func Job(args []string) (*engine.Job, error) {
	job := engine.NewJob("relay")
	numbers := engine.Process(engine.Range(job, 0, 1<<23), func(t *engine.Task, n int64, emit func(int64)) error {
		if emit(n); n%(1<<17) == 0 {
			t.Logger().Info("mapped", "number", n)
		}
		return nil
	})
	parities := engine.Process(engine.Repartition(numbers, 1), func(t *engine.Task, n int64, emit func(int64)) error {
		if emit(n % 2); n > 0 {
			return nil
		}
		return t.Do(func() error {
			for err := os.WriteFile(args[1], nil, 0o600); err == nil; _, err = os.Stat(args[1]) {
				time.Sleep(10 * time.Millisecond)
			}
			return nil
		})
	})
	csvio.Write(engine.Count(parities), args[0])
	return job, nil
}

func main() { local.Main(Job) }
