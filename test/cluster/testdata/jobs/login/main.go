// Package main is a job that takes a password as an argument.
package main

import (
	"flag"
	"fmt"
	"os"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// Job writes the password once the file --wait exists. Without that flag, it fails with the password in its error.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("login", flag.ContinueOnError)
	password := flags.String("password", "", "the password")
	output := flags.String("output", "", "directory for the result")
	wait := flags.String("wait", "", "wait for this file")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("login")
	textio.Write(engine.Process(engine.FromSlice(job, []int64{1}), func(_ *engine.Task, _ int64, emit func(string)) error {
		if *wait == "" {
			return fmt.Errorf("can't log in with %s", *password)
		}
		fmt.Println("waiting with", *password)
		for _, err := os.Stat(*wait); err != nil; _, err = os.Stat(*wait) {
			time.Sleep(20 * time.Millisecond)
		}
		emit(*password)
		return nil
	}), *output)
	return job, nil
}

func main() { local.Main(Job) }
