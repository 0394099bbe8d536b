package build

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"fletch/cmd/fletch/internal/source"
)

// TestWarnNondeterminism wants a warning for each line that ends in "// want NAME", and no other.
func TestWarnNondeterminism(t *testing.T) {
	const main = `package main

import (
	"flag"
	"math/rand/v2"
	"os"
	clock "time"
)

var (
	zone  = os.Getenv("TZ") // want os.Getenv
	later = func() string { return os.Getenv("TZ") }
	limit = defaultLimit()
)

func Job(args []string) (*engine.Job, error) {
	flag.Parse()
	since := clock.Now().Add(-day) // want time.Now
	begun := clock.Now()
	defer func() { log.Print("declared") }()
	log.Print(clock.Since(begun))
	if os.Getenv("DEBUG") != "" {
		log.Print("debugging")
	}
	input := flag.String("input", os.Getenv("DATA"), "")
	seeded := rand.New(rand.NewPCG(1, 2)).IntN(6)
	if rand.IntN(6) == seeded { // want rand.IntN
		return nil, nil
	}
	words := words[string]("words.txt")
	words = append(words, other.words()...)
	lines := engine.Map(read(job, *input), func(line string) string { return line + os.Getenv("HOME") + since.String() })
	lines = engine.Map(lines, perRecord)
	return job, scan(os.Stdin) // want os.Stdin
}

func perRecord(line string) string { return clock.Now().String() + line + zone + debug }

var started = clock.Now()

func main() {
	clock.Now()
	local.Main(Job)
}
`
	const helpers = `package main

import "os"

func defaultLimit() string {
	name, _ := os.Hostname() // want os.Hostname
	return name
}

func words[T any](path string) []string {
	text, _ := os.ReadFile(path) // want os.ReadFile
	if len(text) == 0 {
		return words("none")
	}
	os.Remove(path)
	return nil
}

func (o others) words() { os.Getwd() }

func init() {
	_, debug = os.LookupEnv("DEBUG") // want os.LookupEnv
	os := others{}
	os.Getenv("HOME")
}
`
	dir := files(t, map[string]string{"main.go": main, "helpers.go": helpers})
	var printed bytes.Buffer
	warnNondeterminism(&source.Package{Name: dir, WorkDir: dir, Dir: dir, Files: []string{"main.go", "helpers.go"}}, Config{Log: &printed})
	wanted := 0
	for name, text := range map[string]string{"main.go": main, "helpers.go": helpers} {
		for i, line := range strings.Split(text, "\n") {
			_, call, ok := strings.Cut(line, "// want ")
			if !ok {
				continue
			}
			wanted++
			want := fmt.Sprintf("warning: %s/%s:%d: each worker runs this again, and there %s may return another value: ", dir, name, i+1, call)
			if strings.Count(printed.String(), want) != 1 {
				t.Errorf("no warning, or several, that begins with %q", want)
			}
		}
	}
	if have := strings.Count(printed.String(), "\n"); have != wanted {
		t.Errorf("%d warnings, want %d", have, wanted)
	}
	if t.Failed() {
		t.Log(printed.String())
	}
}

func TestNoWarningOfWhatIsGiven(t *testing.T) {
	dir := files(t, map[string]string{"main.go": `package main

import "os"

func Job(args []string) {
	key, other, model := os.Getenv("KEY"), os.Getenv(args[0]), ""
	model = os.Getenv("MODEL")
	os.ReadFile("table")
	_ = func() { print(key, other, model) }
}
`})
	var printed bytes.Buffer
	warnNondeterminism(&source.Package{Dir: dir, Files: []string{"main.go"}}, Config{Log: &printed, Variables: []string{"KEY"}, HasFiles: true})
	if text := printed.String(); strings.Count(text, "\n") != 1 || !strings.Contains(text, "main.go:7:") {
		t.Errorf("want one warning, of MODEL:\n%s", text)
	}
}
