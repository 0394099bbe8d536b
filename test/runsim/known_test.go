package runsim

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"fletch/test/runsim/internal/script"
)

// knownFailure is a file in testdata/known: a line that begins with "fails", perhaps one that begins with "saying",
// and then a script that fails in that way.
type knownFailure struct {
	name string
	// signature has the facts of all histories that fail in this way. Each term lists alternatives, as in a|b.
	signature []string
	phrase    *regexp.Regexp // of the error, if the command is refused or stuck
	script    script.Script
}

type knownFailures []knownFailure

func loadKnown(t *testing.T) (all knownFailures) {
	for _, file := range filesIn(t, "testdata/known") {
		s := readScript(t, file)
		if len(s) < 2 || s[0].Verb() != "fails" || len(s[0]) < 3 {
			t.Fatalf("%s must begin with: fails VIOLATION CAUSE...", file)
		}
		k := knownFailure{name: nameOf(file), signature: s[0][1:], script: s[1:]}
		if s[1].Verb() == "saying" {
			k.phrase, k.script = regexp.MustCompile(s[1][1:].String()), s[2:]
		}
		all = append(all, k)
	}
	return all
}

func (k knownFailure) matches(r result) bool {
	lacks := func(term string) bool { return !r.happened(strings.Split(term, "|")...) }
	if r.violation == nil || slices.ContainsFunc(k.signature, lacks) {
		return false
	}
	return !r.happened("refused", "stuck") || k.phrase != nil && k.phrase.MatchString(r.violation.Detail)
}

// explain returns the name of a known failure that a result matches, if any.
func (all knownFailures) explain(r result) string {
	for _, k := range all {
		if k.matches(r) {
			return k.name
		}
	}
	return ""
}

func TestKnownFailures(t *testing.T) {
	for _, k := range loadKnown(t) {
		t.Run(k.name, func(t *testing.T) {
			switch r := playScript(t, k.script); {
			case r.violation == nil:
				t.Error("it passes: remove its line that begins with fails, and move it to testdata/right")
			case !k.matches(r):
				t.Errorf("it fails in another way than %v: %v", k.signature, r.violation)
			}
		})
	}
}
