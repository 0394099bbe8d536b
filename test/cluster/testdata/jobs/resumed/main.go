// Package main stores its time in a checkpoint, and writes how often that equals its time afterwards. It fails before the checkpoint if the
// directory in its argument has a file early, and after it if that has a file late.
package main

import (
	"errors"
	"os"
	"path/filepath"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	job := engine.NewJob("resumed")
	now := job.Submitted().UnixNano()
	unless := func(file string, in engine.Dataset[int64]) engine.Dataset[int64] {
		return engine.Process(in, func(_ *engine.Task, n int64, emit func(int64)) error {
			if _, err := os.Stat(filepath.Join(args[0], file)); err == nil {
				return errors.New(file + " is there")
			}
			emit(n)
			return nil
		})
	}
	times := engine.Map(engine.Repartition(unless("early", engine.Range(job, 0, 1000)), 3), func(int64) int64 { return now })
	same := engine.Count(engine.Map(unless("late", engine.Checkpoint(times, "times", "")), func(then int64) bool { return then == now }))
	csvio.Write(engine.Map(same, func(c engine.KV[bool, int64]) engine.KV[int64, bool] { return engine.Pair(c.Value, c.Key) }), filepath.Join(args[0], "out"))
	return job, nil
}

func main() { local.Main(Job) }
