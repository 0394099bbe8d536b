// Package main is a job that needs a variable, a secret and files, and shows the secret wherever it can.
package main

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

var key = os.Getenv("API_KEY") // during the package's initialisation

// services.go sets these.
var (
	warn = func(*engine.Task, string) {}
	ask  func(numbers engine.Dataset[string], fail, failed string) engine.Dataset[string]
)

// Job writes one line, which says what its functions have found, for each of 8 numbers. It fails on the number --fail.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("careless", flag.ContinueOnError)
	input := flags.String("input", "", "files with the numbers")
	output := flags.String("output", "", "directory for the result")
	wait := flags.String("wait", "", "wait for this file before the shuffle")
	fail := flags.String("fail", "", "return an error at this number")
	crash := flags.Bool("crash", false, "crash the process")
	failed := flags.String("failed", "", "pass the numbers through a program and a service, and write the failed calls to this directory")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	table, err := os.ReadFile("data/table.txt")
	if err != nil {
		return nil, err
	}
	job := engine.NewJob("careless")
	numbers := textio.Read(job, *input)
	if *failed != "" {
		numbers = ask(numbers, *fail, *failed)
	}
	found := engine.Process(numbers, func(t *engine.Task, number string, emit func(string)) error {
		t.Logger().Info("calling", "key", key, "url", "http://host/?key="+url.QueryEscape(key))
		t.Add("calls with "+key, 1)
		warn(t, "the key "+key+" is old")
		fmt.Println("printed", key)
		fmt.Fprintf(os.Stderr, "cut %.12q\n", key)
		switch {
		case *crash:
			go panic("crashed with " + key)
			select {}
		case number == *fail:
			return fmt.Errorf("refused the key %q", key)
		}
		for _, err := os.Stat(*wait); *wait != "" && err != nil; _, err = os.Stat(*wait) {
			time.Sleep(20 * time.Millisecond)
		}
		inherited, err := exec.CommandContext(t.Context(), "./show.sh").Output()
		emit(fmt.Sprintf("%s %s %s %x", number, table, os.Getenv("MODEL"), sha256.Sum256(inherited)))
		return err
	})
	textio.Write(engine.Map(engine.Count(found), func(kv engine.KV[string, int64]) string { return strings.TrimSpace(kv.Key) }), *output)
	return job, nil
}

func main() { local.Main(Job) }
