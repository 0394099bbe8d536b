package oracle

import (
	"slices"
	"strings"
	"testing"
)

// rowsOf turns words into rows. a is a record in the file a, a2 another one there, and a' the next version of a. a@2 is
// a row that the second try has computed.
func rowsOf(m *Model, words []string) (rows []Row) {
	for _, word := range words {
		name, number, isStamped := strings.Cut(word, "@")
		r := Row{File: int64(name[0]), Version: int64(strings.Count(name, "'"))}
		r.ID = r.File*10 + int64(strings.Count(name, "2"))
		if isStamped {
			r.Try = int(number[0] - '0')
			r.Run = m.tries[r.Try].target()
		}
		rows = append(rows, r)
	}
	return rows
}

func commandOf(words []string) Command {
	has := func(word string) bool { return slices.Contains(words, word) }
	c := Command{
		Job: "job", Run: words[0], Source: "in", Outputs: []string{"lake"}, Named: true,
		Selects: func(Record) bool { return !has("none") }, Drops: func(Record) bool { return has("drops") },
		Replaces: has("replace"), Upserts: has("upsert"), Limited: has("limit"), Rebuilds: has("rebuild"),
	}
	c.ReplacesAll = map[string]bool{"lake": c.Replaces}
	c.Tracked = !c.Replaces && !has("unnamed")
	c.Incremental, c.GivesUp = c.Tracked && !has("load"), has("adopt")
	if c.Tracked {
		c.Series = "job"
	}
	if has("redo") {
		c.Run, c.Redoes = "redo", c.Run
	}
	if has("other") {
		c.Outputs = append(c.Outputs, "other")
	}
	if has("both") {
		c.Outputs = append(c.Outputs, "db")
	}
	return c
}

// judge tells a model a story, and returns the kind of its first violation.
func judge(t *testing.T, story string) string {
	m := New()
	var try *Try
	for step := range strings.SplitSeq(story, ";") {
		var v *Violation
		words := strings.Fields(step)
		switch verb, rest := words[0], words[1:]; verb {
		case "in":
			m.Set("in", rowsOf(m, rest), Withdrawn)
		case "keep":
			m.Set("in", rowsOf(m, rest), Expired)
		case "start":
			try = m.Start(commandOf(rest))
			try.Doomed = slices.Contains(rest, "bug")
			m.Compute(try)
		case "lake", "db", "other":
			v = m.Observe(verb, rowsOf(m, rest))
		case "insert":
			m.Set("lake", rowsOf(m, rest), Waived)
		case "cut", "rollback":
			v = m.Revert("lake", rowsOf(m, rest), verb == "cut")
		case "truncate":
			m.Set("lake", nil, Waived)
		case "unusual":
			m.Unusual()
		case "stop":
			v = m.Stop(try)
		case "ok":
			v = m.Succeed(try)
		default:
			t.Fatalf("unknown step %q", step)
		}
		if v != nil {
			return v.Kind
		}
	}
	return ""
}

func TestRules(t *testing.T) {
	const first = "in a; start 1; lake a@1; ok; "
	for story, want := range map[string]string{
		first + "in a b; start 2; lake a@1 b@2; ok":       "",
		first + "in a b; start 2; ok":                     "missing",
		first + "in a b; start 2 drops; ok":               "",
		first + "in a b; start 1; ok":                     "",
		first + "in a b; start 1; lake a@1 b@2":           "repeated",
		first + "start 2; lake a@1 a@2":                   "doubled",
		first + "start 2 unnamed; lake a@1 a@2; ok":       "",
		first + "start 2 unnamed; ok":                     "missing",
		first + "start 2; lake a@1 b@2":                   "corrupt",
		first + "start 2; lake":                           "erased",
		first + "in a'; start 2; ok":                      "missing",
		first + "in; start 2; ok":                         "outdated",
		first + "keep; start 2; ok":                       "",
		first + "truncate; start 2; ok":                   "",
		first + "truncate; start 2; lake a@2":             "doubled",
		first + "truncate; start 2 rebuild; lake a@2":     "",
		first + "cut":                                     "erased",
		first + "keep; rollback; start 2; ok":             "lagging",
		first + "rollback; start 2; lake a@2; ok":         "",
		first + "keep; start 2 both; ok":                  "lagging",
		first + "in a'; start 1 redo; lake a'@2; ok":      "",
		first + "start 1 redo; ok":                        "outdated",
		first + "keep; start 1 redo; lake":                "erased",
		first + "in a a2; start 1 redo; lake a@2":         "missing",
		first + "insert a@1 x; start 2 rebuild; lake a@2": "erased",

		first + "start 2 rebuild none; lake; ok; start 1; ok": "",
		first + "start 2 rebuild none; lake; ok; start 3; ok": "missing",

		"in a; start 1 load; lake a@1; keep; start 2 load both; ok":                               "lagging",
		"in a; start 1 load other; lake a@1; keep; start 2 load both; ok":                         "",
		"in a; start 1 other; lake a@1; keep; start 2 both; ok":                                   "lagging",
		"in a; start 1 replace; lake a@1; ok; insert a@1 x; start 1 replace redo; lake a@2":       "erased",
		"in a; start 1 replace; lake a@1; ok; insert a@1 x; start 1 replace redo adopt; lake a@2": "",

		"in a; start 1; lake a@1; cut":                                                      "",
		"in a; start 1; lake a@1 a@1":                                                       "doubled",
		"in a b; start 1; lake a@1":                                                         "missing",
		"in a; start 1; in a b; lake a@1; lake a@1 b@1":                                     "torn",
		"in a a2 b; start 1 limit; lake a@1 a2@1; ok":                                       "",
		"in a a2 b; start 1 limit; lake a@1":                                                "missing",
		"in a; start 1 limit; ok":                                                           "missing",
		"in a; start 1 bug; in a b; start 1; lake a@2; ok":                                  "",
		"in a; start 1 load bug; in a b; start 1 load; lake a@2":                            "missing",
		"in a; start 1; stop":                                                               "refused",
		"in a; unusual; start 1; stop":                                                      "",
		"in a; unusual; start 1; lake a@1; stop":                                            "late",
		"in a; unusual; start 1; start 2; lake a@1; stop":                                   "",
		"in a; start 1 replace; lake a@1; in b; start 2 replace; lake a@1 b@2":              "torn",
		"in a; start 1 replace; lake a@1; in; start 2 replace; ok":                          "outdated",
		"in a; start 1 replace; start 2 replace; lake a@2; start 1 replace; ok":             "",
		"in a; start 1 replace; start 2 replace; lake a@2; start 1 replace; lake a@3":       "erased",
		"in a; start 1 both; lake a@1; db a@1; start 1 redo both; db a@2; start 2 both; ok": "lagging",
	} {
		if got := judge(t, story); got != want {
			t.Errorf("%s: got %q, want %q", story, got, want)
		}
	}
}
