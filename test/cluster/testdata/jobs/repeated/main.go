// Repeated appends the lines of the new files in the directory in to the outputs first and second, all in the directory that is its argument.
// While that has a file gate, its tasks wait, and create gate.reached.
package main

import (
	"os"
	"time"

	"fletch/engine"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	dir, job := args[0], engine.NewJob("repeated")
	lines := engine.Process(textio.ReadWith(job, dir+"/in", source.OnlyNewFiles()), func(_ *engine.Task, line string, emit func(string)) error {
		for _, open := os.Stat(dir + "/gate"); open == nil; _, open = os.Stat(dir + "/gate") {
			if err := os.WriteFile(dir+"/gate.reached", nil, 0o600); err != nil {
				return err
			}
			time.Sleep(5 * time.Millisecond)
		}
		emit(line)
		return nil
	})
	out := dir
	if len(args) > 1 { // the layout of a time
		out += job.Submitted().Format(args[1])
	}
	textio.WriteWith(lines, out+"/first", sink.Append())
	textio.WriteWith(lines, out+"/second", sink.Append())
	return job, nil
}

func main() { local.Main(Job) }
