// Package main is a job that waits until it is released, or fails in a way that its flags choose.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
)

// Job counts the last digits of numbers.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("unruly", flag.ContinueOnError)
	name := flags.String("name", "unruly", "the job's name")
	input := flags.String("input", "", "text files to copy in place of all that")
	output := flags.String("output", "", "directory for the counts")
	wait := flags.String("wait", "", "file that the second half of the splits waits for")
	do := flags.String("do", "", "what to do at a number of the last split")
	here := flags.String("here", "", "what to do where the job is submitted, in this function")
	there := flags.String("there", "", "what to do on a worker, in this function")
	slow := flags.Duration("slow", 0, "how long each of the ten digits takes at last")
	directories := flags.Bool("directories", false, "write a directory for each digit")
	sources := flags.Int("sources", 1, "how many sources there are")
	label := flags.String("label", "", "what the first stage asks for, besides 700 MiB")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob(*name)
	numbers, err := numbersOf(job)
	if err != nil {
		return nil, err
	}
	for range *sources - 1 {
		numbers = engine.Union(numbers, engine.Range(job, 0, 1<<40))
	}
	step := *there
	if os.Getenv("UNRULY_SUBMITTER") != "" {
		step = *here
	}
	switch step {
	case "differ":
		numbers = engine.Filter(numbers, func(int64) bool { return true })
	case "vanish":
		if err := os.Remove(*input); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
	default:
		if err := act(step, func() {}); err != nil {
			return nil, err
		}
	}
	if *input != "" {
		job = engine.NewJob(*name)
		textio.Write(textio.Read(job, *input), *output)
		return job, nil
	}
	digits := engine.Process(numbers, func(t *engine.Task, n int64, emit func(int64)) error {
		if n%each == 0 {
			t.Logger().Info("split", "number", n/each)
			t.Logger().Debug("a detail")
			if *wait != "" {
				t.Add("splits", 1)
			}
		}
		if *do == "count" && n == splits*each-1 {
			t.Add("failures", 1)
			return errors.New("I have counted this")
		}
		if *do != "" && n == splits*each-1 {
			if err := act(*do, t.Alive); err != nil {
				return err
			}
		}
		emit(n % 10)
		return pause(t, *wait, n)
	})
	if *label != "" {
		digits = engine.RunOn(digits, engine.Needs{Labels: []string{*label}, MemoryBytes: 700 << 20})
	}
	counts := engine.Count(digits)
	if *slow > 0 {
		counts = engine.Process(counts, func(t *engine.Task, kv engine.KV[int64, int64], emit func(engine.KV[int64, int64])) error {
			emit(kv)
			return t.Do(func() error { time.Sleep(*slow); return nil })
		})
	}
	var by []string
	if *directories {
		by = []string{"key"}
	}
	csvio.WriteWith(counts, *output, sink.By(by...))
	return job, nil
}

// free is set when the file exists.
var free atomic.Bool

// pause waits a little at each number of the second half of the splits, until the file exists.
func pause(t *engine.Task, file string, n int64) error {
	if file == "" || n < splits/2*each || free.Load() {
		return nil
	}
	return t.Do(func() error {
		_, err := os.Stat(file)
		if errors.Is(err, os.ErrNotExist) {
			time.Sleep(2 * time.Millisecond)
			return nil
		}
		free.Store(err == nil)
		return err
	})
}

// act causes the fault. It calls alive during work that takes long on a busy machine.
func act(what string, alive func()) error {
	what, to, _ := strings.Cut(what, " ")
	switch what {
	case "":
	case "error":
		return errors.New("I do not like this")
	case "say":
		fmt.Println(to)
		return errors.New(to)
	case "read":
		_, err := os.ReadFile(to)
		return err
	case "kill":
		pid, err := strconv.Atoi(to)
		if err != nil {
			return err
		}
		return os.NewSyscallError("kill", syscall.Kill(pid, syscall.SIGKILL))
	case "fork":
		for range 1000 {
			if err := exec.Command("/bin/sleep", "1000").Start(); err != nil {
				return err
			}
			alive()
		}
	case "threads":
		for range 2000 {
			locked := make(chan struct{})
			go func() {
				runtime.LockOSThread()
				close(locked)
				select {}
			}()
			<-locked
			alive()
		}
	case "panic":
		panic("I do not like this")
	case "exit":
		fmt.Println("last words")
		os.Exit(3)
	case "deep":
		deep([128]int{})
	case "race":
		race()
	case "allocate":
		allocate()
	case "block":
		select {}
	case "spin": // at first without a call, which only a signal interrupts; then the other tests get the core
		for i := 0; i < 1<<30; i++ {
		}
		select {}
	default:
		return fmt.Errorf("there is no way %q to go wrong", what)
	}
	return nil
}

// deep has frames as large as those of real functions. The runtime goes through all of them before it prints the place.
func deep(path [128]int) int {
	path[0]++
	return deep(path) + path[0]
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

var held []byte

// allocate keeps twice as much memory as a worker of these tests has.
func allocate() {
	held = make([]byte, 1<<30)
	for i := 0; i < len(held); i += 4096 { // a page is resident after the first write
		held[i] = 1
	}
	select {}
}

func main() { local.Main(Job) }
