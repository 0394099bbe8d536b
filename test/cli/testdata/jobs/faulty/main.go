// Package main is a job whose function fails at a record, in the way that --do names.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"runtime"
	"strings"
	"syscall"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// Job copies lines. It fails at the line that contains "here".
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("faulty", flag.ContinueOnError)
	input := flags.String("input", "", "text files")
	output := flags.String("output", "", "directory for the copy")
	do := flags.String("do", "", "what to do at the line")
	started := flags.String("started", "", "file to write the process id to, at the line")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *do == "print" && *input == "-" {
		fmt.Println("printed by the declaration")
	}
	job := engine.NewJob("faulty")
	lines := textio.Read(job, *input)
	copies := engine.Process(lines, func(task *engine.Task, line string, emit func(string)) error {
		emit(line)
		if !strings.Contains(line, "here") {
			return nil
		}
		if *started != "" {
			if err := os.WriteFile(*started, fmt.Appendln(nil, os.Getpid()), 0o666); err != nil {
				return err
			}
		}
		if *do == "log" {
			task.Logger().Debug("a detail")
			task.Logger().WithGroup("line").Info("found", "bytes", len(line), "odd", true, "key", os.Getenv("KEY"))
			task.Logger().Warn("a doubt")
			return nil
		}
		if *do == "count" {
			task.Add("bad lines", 1)
			return errors.New("I have counted this line")
		}
		if *do == "warn" {
			task.Warn("I do not like \x1b[2Jthis line")
			return nil
		}
		return act(*do, line, emit)
	})
	textio.Write(copies, *output)
	return job, nil
}

func act(what, line string, emit func(string)) error {
	switch what {
	case "print":
		fmt.Println("printed by the job")
	case "error":
		return errors.New("I do not like this line")
	case "panic":
		panic("I do not like this line")
	case "index":
		_ = line[len(line)]
	case "goexit":
		runtime.Goexit()
	case "exit":
		os.Exit(3)
	case "exit0":
		os.Exit(0)
	case "fatal":
		log.Fatal("I do not like this line")
	case "goroutine":
		go func() { panic("in a goroutine of its own") }()
		select {}
	case "race":
		race()
	case "deep":
		deep([128]int{})
	case "block":
		select {}
	case "burn":
		burn()
	case "spin":
		for {
		}
	case "endless":
		for {
			emit(line)
		}
	default:
		return fmt.Errorf("there is no way %q to go wrong", what)
	}
	return nil
}

// burn uses enough processor time for many samples of a profile, however busy the machine is.
func burn() {
	used := func() time.Duration {
		var u syscall.Rusage
		syscall.Getrusage(syscall.RUSAGE_SELF, &u)
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	for end := used() + 300*time.Millisecond; used() < end; {
	}
}

// race writes to a map from several goroutines, which the runtime detects as a fatal error.
func race() {
	m := map[int]int{}
	for range 4 {
		go func() {
			for i := 0; ; i++ {
				m[i%1024] = i
			}
		}()
	}
	select {}
}

// deep has frames as large as those of real functions. The runtime goes through all of them before it prints the place.
func deep(path [128]int) int {
	path[0]++
	return deep(path) + path[0]
}

func main() { local.Main(Job) }
