package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	"fletch/engine"
	"fletch/format/textio"
)

// hotJob joins lines of the form "KEY NUMBER ..." with those whose NUMBER is that key. The result of line 0 waits while the file gate exists.
func hotJob(input, output, gate string) *engine.Job {
	job := engine.NewJob("hot")
	by := func(field int) engine.Dataset[engine.KV[string, string]] {
		return engine.KeyBy(textio.Read(job, input), func(line string) string { return strings.Fields(line)[field] })
	}
	joined := engine.JoinOn(by(0), by(1), sameKey, func(l, _ engine.KV[string, string]) engine.KV[string, string] { return l })
	textio.Write(engine.Process(joined, func(t *engine.Task, r engine.KV[string, string], emit func(string)) error {
		number := strings.Fields(r.Value)[1]
		emit(fmt.Sprint(number, " ", r.Key))
		for _, err := os.Stat(gate); number == "0" && err == nil && t.Context().Err() == nil; _, err = os.Stat(gate) {
			t.Alive()
			if err := t.Do(func() error { time.Sleep(10 * time.Millisecond); return nil }); err != nil {
				return err
			}
		}
		return nil
	}), output)
	return job
}
