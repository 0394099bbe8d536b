package local_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/format/sink"
	option "fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/local"
)

// TestRepairs plays the scripts in testdata/repair. Each begins with its title after a #. Its lines are:
//
//	JOB INPUT OUTPUT... : NAME WORD...   runs a job whose name is a capital letter: see declare and run
//	! TEXT                               it has failed with this text, and changed no output
//	? TEXT                               it has failed with this text
//	+ TEXT, - TEXT                       its warnings and notes have this text, or not
//	= OUTPUT LINE...                     the output has these lines
//
// Other lines are events: see event.
func TestRepairs(t *testing.T) {
	for _, file := range []string{"redo", "loads", "rebuild", "downstream", "abandon"} {
		text, err := os.ReadFile("testdata/repair/" + file + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		for script := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
			lines := strings.Split(script, "\n")
			t.Run(file+"/"+strings.TrimPrefix(lines[0], "# "), func(t *testing.T) {
				t.Parallel()
				s := &repairScript{t: t, dir: t.TempDir(), db: newDatabase()}
				for _, line := range lines[1:] {
					s.play(line)
				}
				if s.err != nil {
					t.Fatal(s.err)
				}
			})
		}
	}
}

type repairScript struct {
	t     *testing.T
	dir   string
	db    *database
	queue []string

	// Of the last command:
	before string // the outputs
	said   string
	err    error // until a line has expected it
}

func (s *repairScript) path(name string) string { return filepath.Join(s.dir, name) }

func (s *repairScript) play(line string) {
	s.t.Log(line)
	verb, text, _ := strings.Cut(line, " ")
	words := strings.Fields(text)
	switch {
	case verb == "!" || verb == "?":
		if s.err == nil || !strings.Contains(strings.ReplaceAll(s.err.Error(), s.dir+"/", ""), text) {
			s.t.Fatalf("the error is %v", s.err)
		}
		if s.err = nil; verb == "!" && s.outputs() != s.before {
			s.t.Fatal("an output has changed")
		}
	case s.err != nil:
		s.t.Fatal(s.err)
	case verb == "+" || verb == "-":
		if strings.Contains(strings.ReplaceAll(s.said, s.dir+"/", ""), text) != (verb == "+") {
			s.t.Fatalf("the command has said %s", s.said)
		}
	case verb == "=":
		p := pipeline{t: s.t, dir: s.dir, outputs: words[:1], tables: map[string]*database{"db": s.db}}
		p.expect(strings.Join(words[1:], " "))
	case len(verb) == 1:
		colon := slices.Index(words, ":")
		s.before = s.outputs()
		s.said, s.err = s.run(verb, words[:colon], words[colon+1], words[colon+2:])
	default:
		s.err = s.event(verb, words)
	}
}

// outputs returns a text that changes with each commit.
func (s *repairScript) outputs() string {
	text := string(s.db.values["state"])
	manifests, _ := filepath.Glob(s.path("*/_SUCCESS"))
	for _, name := range manifests {
		content, _ := os.ReadFile(name)
		text += string(content)
	}
	return text
}

func (s *repairScript) event(verb string, words []string) error {
	switch verb {
	case "write": // FILE LINE...
		if err := os.MkdirAll(filepath.Dir(s.path(words[0])), 0o700); err != nil {
			return err
		}
		return os.WriteFile(s.path(words[0]), []byte(strings.Join(append(words[1:], ""), "\n")), 0o600)
	case "erase", "damage": // the first file that matches
		names, _ := filepath.Glob(s.path(words[0]))
		if len(names) == 0 {
			return fs.ErrNotExist
		} else if verb == "damage" {
			return os.WriteFile(names[0], []byte("{"), 0o600)
		}
		return os.Remove(names[0])
	case "drop-ledger": // OUTPUT FILE...
		return s.dropLedger(s.path(words[0]), words[1:])
	case "enqueue":
		s.queue = append(s.queue, words...)
	case "refuse":
		s.db.refuse(errBug)
	case "unreachable":
		s.db.fault = func(string, bool) error { return connector.Permanent(errBug) }
	case "accept":
		s.db.fault = newDatabase().fault
	case "failover":
		s.db.address += "'"
	case "staged": // counts what is staged in the database and beside directories
		beside, _ := filepath.Glob(s.path(".*.fletch-*"))
		if n := len(beside) + len(s.db.staged); strconv.Itoa(n) != words[0] {
			return fmt.Errorf("%d outputs are staged", n)
		}
	default:
		return chain{s.t, s.dir}.play(verb + " " + strings.Join(words, " "))
	}
	return nil
}

// dropLedger leaves an output that has consumed some files, but has no ledger.
func (s *repairScript) dropLedger(output string, files []string) error {
	text, err := os.ReadFile(output + "/_SUCCESS")
	if err != nil {
		return err
	}
	var change consumed.Change
	for _, name := range files {
		info, err := os.Stat(s.path(name))
		if err != nil {
			return err
		}
		change.Entries = append(change.Entries, ledger.EntryOnDisk(s.path(name), info.Size(), info.ModTime()))
	}
	var index bytes.Buffer
	m := manifest.Parse(text)
	m.Positions = nil
	m.Consumed, err = change.Apply(&index, manifest.ConsumedName, m.Job, nil, m)
	return errors.Join(err,
		os.WriteFile(output+"/"+manifest.ConsumedName, index.Bytes(), 0o600),
		os.WriteFile(output+"/_SUCCESS", m.Encode(), 0o600))
}

// run runs a command. The name - is none, and @N that of the Nth run in the listing.
func (s *repairScript) run(jobName string, places []string, name string, words []string) (said string, _ error) {
	has := func(word string) bool { return slices.Contains(words, word) }
	declare := func([]string) (*engine.Job, error) { return s.declare(jobName, places, has), nil }
	job, err := engine.Declare(declare, places)
	if err != nil {
		return "", err
	}
	config := local.Config{Parallelism: 1, Log: slog.New(slog.DiscardHandler)}
	if i, err := strconv.Atoi(strings.TrimPrefix(name, "@")); err == nil {
		listed, err := local.Runs(s.t.Context(), job, config)
		if err != nil {
			return "", err
		}
		name = listed.Runs[i-1].RunID
	}
	config.RunID = strings.TrimPrefix(name, "-")
	config.Redo, config.Rebuild, config.Adopt, config.Reread = has("redo"), has("rebuild"), has("adopt"), has("reread")
	config.KeepCheckpoints, config.Resume = has("checkpoint"), has("checkpoint")
	if has("abandon") {
		out, err := local.Abandon(s.t.Context(), job, config, func(question string) bool {
			said = question
			return has("yes")
		})
		return said + fmt.Sprint(out), err
	}
	out, err := local.Run(s.t.Context(), job, config)
	return fmt.Sprint(out.Warnings, out.Notes), err
}

// declare copies the new lines of an input, or with "all" all of them. With "bug", it adds an exclamation mark. The
// names of the outputs say how they are written.
func (s *repairScript) declare(name string, places []string, has func(string) bool) *engine.Job {
	job := engine.NewJob(name)
	var lines engine.Dataset[string]
	switch {
	case places[0] == "queue":
		lines = s.readQueue(job)
	case has("all"):
		lines = textio.Read(job, s.path(places[0]))
	default:
		lines = textio.ReadWith(job, s.path(places[0]), option.OnlyNewFiles())
	}
	lines = engine.Process(lines, func(_ *engine.Task, line string, emit func(string)) error {
		if has("fail") {
			return errBug
		} else if has("bug") {
			line += "!"
		}
		emit(line)
		return nil
	})
	if has("checkpoint") {
		lines = engine.Checkpoint(lines, "copied", "1")
	}
	for _, output := range places[1:] {
		switch {
		case output == "db":
			s.db.write(lines, output)
		case strings.HasPrefix(output, "created"):
			textio.Write(lines, s.path(output))
		case output == "rowwise":
			textio.WriteWith(lines, s.path(output), sink.Append(), sink.FileRows(1))
		case output == "latest":
			textio.WriteWith(lines, s.path(output), sink.Replace())
		default:
			textio.WriteWith(lines, s.path(output), sink.Append())
		}
	}
	return job
}

func (s *repairScript) readQueue(job *engine.Job) engine.Dataset[string] {
	return connector.Read(job, connector.Source[string, string]{
		Name:    "queue",
		Advance: func(context.Context, string) (string, error) { return strings.Repeat("|", len(s.queue)), nil },
		PlanRange: func(_ context.Context, from, to string) (splits []connector.Split[string], _ error) {
			for _, line := range s.queue[len(from):len(to)] {
				splits = append(splits, connector.Split[string]{Value: line})
			}
			return splits, nil
		},
		Read: func(_ context.Context, line string, emit func(string) error) error { return emit(line) },
	})
}

func TestRedoHasTheTimeOfItsRun(t *testing.T) {
	p := newPipeline(t, true, "lake")
	var first string
	p.each = func(job *engine.Job, _ string) (string, error) {
		first = fmt.Sprint(job.Submitted().UnixNano())
		return "wrong", nil
	}
	p.run(named(monday), "")
	p.each = func(job *engine.Job, _ string) (string, error) { return fmt.Sprint(job.Submitted().UnixNano()), nil }
	p.run(local.Config{RunID: monday, Redo: true}, "")
	p.expect(first + " " + first)
}
