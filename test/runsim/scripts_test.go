package runsim

import (
	"flag"
	"strings"
	"testing"

	"fletch/test/runsim/internal/script"
)

var trace = flag.Bool("calls", false, "with -v: show each call that the processes of a script make")

// playScript plays a script that a person has written or saved. All of it must take effect.
func playScript(t *testing.T, s script.Script) result {
	if err := validate(s); err != nil {
		t.Fatal(err)
	}
	p := newPlayer(t)
	if p.log = t.Output(); *trace {
		p.trace = p.log
	}
	r, faults := p.play(s), countFaults(s)
	if r.faultsHit != faults {
		t.Errorf("%d of the script's %d faults have hit", r.faultsHit, faults)
	}
	if len(r.skipped) > 0 {
		t.Errorf("these events have no effect:\n%v", r.skipped)
	}
	return r
}

func countFaults(s script.Script) (n int) {
	for _, word := range s.Words() {
		if isFault(word) {
			n++
		}
	}
	return n
}

func TestScripts(t *testing.T) {
	for _, file := range filesIn(t, "testdata/right") {
		t.Run(nameOf(file), func(t *testing.T) {
			if r := playScript(t, readScript(t, file)); r.violation != nil {
				t.Error(r.violation)
			}
		})
	}
}

func TestInvalidScripts(t *testing.T) {
	for text, want := range map[string]string{
		"run":                                   "begins with a pipeline",
		"pipeline daily":                        "has an output",
		"pipeline full-load unnamed dir":        "unnamed does not apply",
		"pipeline dir\nrnu":                     "unexpected verb",
		"pipeline replace dir\ngzip":            "does not apply to this pipeline",
		"pipeline dir\nvacuum dir":              "dir does not apply",
		"pipeline dir\nremove":                  "name a kind of output",
		"pipeline dir\nrun kill=3":              "kill=COMMIT+CALLS",
		"pipeline dir\nrun kill=1+0 freeze=1+0": "give one fault",
		"pipeline dir\nfinish remedy=pray":      "the remedy is none of",
	} {
		if err := validate(script.Parse(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
