package oracle

import (
	"slices"
	"strings"
	"testing"
)

// rowsOf turns words such as a and a' into versions of a record, which has a file of its own.
func rowsOf(words []string) (rows []Stored) {
	for _, word := range words {
		word, channel, _ := strings.Cut(word, ":")
		row := Row{ID: int64(word[0]), Version: int64(len(word))}
		rows = append(rows, Stored{Row: row, File: word[:1] + ".csv", Channel: channel})
	}
	return rows
}

// judge tells a model a story about one input and one output, and returns its first violation.
func judge(t *testing.T, story string) Kind {
	m := New()
	var try *Try
	for step := range strings.SplitSeq(story, ";") {
		var v *Violation
		words := strings.Fields(step)
		has := func(word string) bool { return slices.Contains(words, word) }
		switch rows := rowsOf(words[1:]); words[0] {
		case "in":
			m.Set("in", rows)
		case "rewrite":
			m.Rewrite("in", []Row{rows[0].Row})
		case "start":
			try = m.Start(Command{
				Run: words[1], Source: "in", Outputs: []string{"lake"}, Wants: func(Row) bool { return true },
				Replaces: has("replace"), Incremental: has("new"), GivesUp: has("adopt"), Limited: has("limit"),
			})
		case "end":
			try.End(has("computed"))
		case "out":
			v = m.Observe("lake", rows)
		case "cut":
			m.PowerCut("lake", rows)
			v = m.Observe("lake", rows)
		case "reset":
			m.Reset("lake", rows)
		case "truncate":
			m.Surprise("lake")
			m.Truncate("lake")
		case "print":
			try.Print(step)
		case "warn":
			v = try.Warn(step)
		case "ok":
			v = try.Succeed()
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
	const (
		loaded    = "in a; start 1; out a; ok; "
		retried   = "in a; start 1; in a b; start 1"
		truncated = loaded + "truncate; in a b; start 2 new; "
	)
	for _, c := range []struct {
		story string
		want  Kind
	}{
		{loaded + "out a a", Doubled},
		{loaded + "in a'; out a a'", Doubled},
		{loaded + "out a b", Corrupt},
		{loaded + "in; start 2; out", Erased},
		{"in a; start 1; out a:web; out a", Corrupt},
		{"in a b; start 1 limit; ok", Missing},
		{"in a b; start 1 limit; out a; ok", ""},
		{loaded + "cut", Erased},
		{"in a; start 1; out a; cut", ""},

		{"in a b; start 1; out a; ok", Missing},
		{"in a; start 1; in a b; out a; ok", ""},
		{loaded + "reset; start 1; ok", Missing},
		{loaded + "reset; start 1; out a; ok", ""},
		{loaded + "in a b; start 1; ok", ""},

		{retried + "; out a; ok", Unmentioned},
		{retried + "; warn leaves out b.csv; out a; ok", ""},
		{retried + "; out a b; ok", ""},
		{retried + " new; out a; ok", Unmentioned},
		{"in a; start 1; end; in a' b; rewrite a; start 1; print b.csv; out a'; ok", Missing},
		{"in a; start 1; end computed; in a' b; rewrite a; start 1; print a.csv b.csv; out a; ok", ""},

		{"in a b; start 1 adopt; print a.csv; ok", Missing},
		{"in a b; start 1 adopt; print a.csv b.csv; ok; start 2; ok", ""},
		{"in a; start 1; print a.csv; ok", Missing},

		{loaded + "in b; start 2 replace; out b; ok", ""},
		{loaded + "in b; start 2 replace; out a b; ok", Stale},
		{"in a; start 1 replace; in a b; start 2 replace; out a b; ok; start 1 replace; out a", Erased},

		{truncated + "out a b", Resurrected},
		{truncated + "out b; ok", Silent},
		{truncated + "warn lake was truncated; out b; ok; in a b c; start 3 new; warn lake was truncated", ""},
		{loaded + "warn lake was truncated", Noisy},
		{loaded + "warn leaves out a.csv", Noisy},
	} {
		if got := judge(t, c.story); got != c.want {
			t.Errorf("%s: got %q, want %q", c.story, got, c.want)
		}
	}
}
