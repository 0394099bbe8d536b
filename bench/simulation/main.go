package simulation

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"strconv"

	"fletch/engine"
	"fletch/internal/base/sys/machine"
)

// Main replaces local.Main. The program's arguments are the number of cores, a directory for intermediate data, and then those of the job.
// It prints the Result as JSON, and exits.
func Main(declare func(args []string) (*engine.Job, error)) {
	runtime.GOMAXPROCS(1) // idle threads would spin, and that counts as CPU time
	machine.LimitHeap(2 * poolBytes)
	ended := make(chan error)
	go func() { ended <- simulate(declare, os.Args[1], os.Args[2], os.Args[3:]) }() // a caller in init is locked to its thread
	if err := <-ended; err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func simulate(declare func(args []string) (*engine.Job, error), cores, temp string, args []string) error {
	n, err := strconv.Atoi(cores)
	if err != nil {
		return err
	}
	job, err := engine.Declare(declare, args)
	if err != nil {
		return err
	}
	result, err := Run(context.Background(), job, n, temp)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(result)
}
