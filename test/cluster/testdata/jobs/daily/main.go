// Daily replaces partitions of the output that is its first argument. The others are its records, as in monday:rain.
package main

import (
	"strings"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/local"
)

type report struct{ Day, Weather string }

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	job := engine.NewJob("daily")
	reports := engine.Map(engine.FromSlice(job, args[1:]), func(text string) report {
		day, weather, _ := strings.Cut(text, ":")
		return report{day, weather}
	})
	csvio.WriteWith(reports, args[0], sink.By("Day"), sink.ReplacePartitions())
	return job, nil
}

func main() { local.Main(Job) }
