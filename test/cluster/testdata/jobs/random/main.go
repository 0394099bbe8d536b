// Command random runs a job of package randomjob.
package main

import (
	"encoding/json"
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/local"
	"fletch/test/internal/randomjob"
)

// Job declares the job that its arguments describe.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("random", flag.ContinueOnError)
	description := flags.String("job", "", "a randomjob.Job as JSON")
	output := flags.String("output", "", "directory for the outputs")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	var job randomjob.Job
	if err := json.Unmarshal([]byte(*description), &job); err != nil {
		return nil, fmt.Errorf("read --job: %w", err)
	}
	return job.Declare(*output), nil
}

func main() { local.Main(Job) }
