package local_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/csvio"
	"fletch/format/delta"
	option "fletch/format/source"
	"fletch/local"
)

// TestStops checks which events stop a job, and that the advice of each stop leads to the right rows.
func TestStops(t *testing.T) { playScripts(t, "testdata/stops") }

// playScripts plays the scripts in the files of a directory. Each begins with its title after a #. Its lines are:
//
//	JOB INPUT OUTPUT... : NAME WORD...   runs a job whose name is a capital letter: see command
//	! TEXT                               it has stopped with this text, and changed no output
//	fails TEXT                           it has failed with this text, which is no stop, and changed no output
//	? TEXT                               it has failed with this text
//	+ TEXT, - TEXT                       its error, or else its warnings and notes, have this text, or not
//	= OUTPUT LINE...                     the output has these lines
//	// TEXT                              a comment
//
// Other lines are events: see event.
func playScripts(t *testing.T, dir string) {
	for _, file := range must(os.ReadDir(dir)) {
		text := string(must(os.ReadFile(filepath.Join(dir, file.Name()))))
		for one := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
			lines := strings.Split(one, "\n")
			t.Run(strings.TrimSuffix(file.Name(), ".txt")+"/"+strings.TrimPrefix(lines[0], "# "), func(t *testing.T) {
				t.Parallel()
				s := &script{t: t, dir: t.TempDir(), db: newDatabase()}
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

type script struct {
	t     *testing.T
	dir   string
	db    *database
	queue []string

	// Of the last command:
	before string // the outputs
	said   string
	err    error // until a line has expected it
}

func (s *script) path(name string) string { return filepath.Join(s.dir, name) }

func (s *script) play(line string) {
	verb, text, _ := strings.Cut(line, " ")
	words := strings.Fields(text)
	expectsError := verb == "!" || verb == "fails" || verb == "?"
	if s.err != nil && !expectsError {
		s.t.Fatal(s.err)
	}
	s.t.Log(line)
	switch {
	case verb == "//":
	case expectsError:
		s.expectError(verb, text)
	case verb == "+" || verb == "-":
		if s.hasSaid(text) != (verb == "+") {
			s.t.Fatalf("the command has said %s", s.said)
		}
	case verb == "=":
		s.expectRows(words[0], words[1:])
	case len(verb) == 1:
		colon := slices.Index(words, ":")
		c := command{script: s, job: verb, places: words[:colon], name: words[colon+1], words: words[colon+2:]}
		s.before = s.outputs()
		if s.said, s.err = c.run(); s.err != nil {
			s.said += s.err.Error()
		}
	default:
		s.err = s.event(verb, words)
	}
}

func (s *script) hasSaid(text string) bool {
	return strings.Contains(strings.ReplaceAll(s.said, s.dir+"/", ""), text)
}

func (s *script) expectError(verb, text string) {
	switch {
	case s.err == nil || !s.hasSaid(text):
		s.t.Fatalf("the error is %v", s.err)
	case verb == "?":
	case fault.IsStop(s.err) != (verb == "!"):
		s.t.Fatalf("fault.IsStop is %v for %v", fault.IsStop(s.err), s.err)
	case s.outputs() != s.before:
		s.t.Fatal("an output has changed")
	}
	s.err = nil
}

// outputs returns a text that changes with each commit.
func (s *script) outputs() string {
	text := string(s.db.values["state"]) + strings.Join(s.db.rows, " ")
	for _, name := range must(filepath.Glob(s.path("*/_SUCCESS"))) {
		text += string(must(os.ReadFile(name)))
	}
	return text + strings.Join(must(filepath.Glob(s.path("*/_delta_log/*.json"))), " ")
}

func (s *script) expectRows(output string, want []string) {
	var rows []string
	switch output {
	case "db":
		rows = s.db.rows
	case "table", "partitions":
		read := func(job *engine.Job, name string, _ option.Option) engine.Dataset[string] {
			return wordsIn(delta.Read[wordRow](job, name))
		}
		c := copyWords(s.t, read, s.path(output), nil, local.Config{Parallelism: 1})
		rows = must(c.words, c.err)
	case "initials":
		read := func(job *engine.Job, name string, _ option.Option) engine.Dataset[string] {
			return wordsIn(csvio.Read[wordRow](job, name))
		}
		c := copyWords(s.t, read, s.path(output), nil, local.Config{Parallelism: 1})
		rows = must(c.words, c.err)
	default:
		rows = readLines(s.t, s.path(output))
	}
	if rows = slices.Sorted(slices.Values(rows)); !slices.Equal(rows, want) {
		s.t.Fatalf("%s has %q", output, rows)
	}
}
