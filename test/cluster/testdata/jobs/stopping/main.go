// Stopping stops when it plans its source, or when it reads it: its arguments are plan or read, and an output.
package main

import (
	"context"

	"fletch/connector"
	"fletch/engine"
	"fletch/fault"
	"fletch/format/textio"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	job := engine.NewJob("stopping")
	stop := fault.Stopf("there is no proof")
	lines := connector.Read(job, connector.Source[string, int]{
		Name: "nothing",
		Plan: func(context.Context) ([]connector.Split[int], error) {
			if args[0] == "plan" {
				return nil, stop
			}
			return []connector.Split[int]{{Value: 1}}, nil
		},
		Read: func(context.Context, int, func(string) error) error { return stop },
	})
	textio.Write(lines, args[1])
	return job, nil
}

func main() { local.Main(Job) }
