// Package main opens the plugin that its first argument names, calls its function Job with the others, and says how that
// went.
package main

import (
	"errors"
	"fmt"
	"os"

	"fletch/cmd/internal/open"
	"fletch/engine/exec"
	"fletch/fault"
)

func main() {
	args := os.Args[2:]
	declare, err := open.Open(os.Args[1], args)
	if err != nil {
		fmt.Printf("%v: %v\n", fault.ClassOf(err), err)
	} else if job, err := declare(args); err != nil {
		fmt.Println(err)
	} else {
		fmt.Println(job.Name(), job.Err())
	}
	if op, ok := errors.AsType[*exec.OperatorError](err); ok {
		fmt.Print(op.Frames())
	}
}
