package tablewrites

import (
	"errors"
	"testing"

	"fletch/format/iceberg"
	"fletch/format/sink"
	"fletch/local"
)

func withoutHistory(t *testing.T) *lake {
	l := newLake(t, "iceberg")
	l.catalog.hidesHistory = true
	return l
}

func TestOutcomeWithoutHistory(t *testing.T) {
	for _, test := range []struct {
		name          string
		before, after []string // other jobs; R replaces the table
		answer        error
		has           string
	}{
		{name: "overtaken", before: []string{"b1"}, has: "a1 a2 b1"},
		{name: "overtaken twice", before: []string{"b1", "b2"}, has: "a1 a2 b1 b2"},
		{name: "overtaken by a replacement", before: []string{"R"}, has: "a2"},
		{name: "followed", after: []string{"b1", "b2"}, has: "a1 a2 b1 b2"},
		{name: "sent twice", after: []string{"b1"}, answer: errRequirement, has: "a1 a2 b1"},
		{name: "lost answer", after: []string{"b1"}, answer: errLost, has: "a1 a2 b1"},
		{name: "no trace", after: []string{"R"}, answer: errLost}, // only the ledger has the commit
	} {
		t.Run(test.name, func(t *testing.T) {
			l := withoutHistory(t)
			run := func(jobs []string) {
				for _, text := range jobs {
					if text == "R" {
						l.add("", sink.Replace())
					} else {
						l.add(text)
					}
				}
			}
			l.add("a1")
			l.aroundCommit(func(commit func() error) error {
				run(test.before)
				defer run(test.after)
				return errors.Join(commit(), test.answer)
			})
			l.outcome(put(l, rows("a2")), "")
			l.expect(test.has)
		})
	}
}

func TestNewRowsWithoutHistory(t *testing.T) {
	source, l := withoutHistory(t), newLake(t, "delta")
	follow := func(config local.Config) error {
		in := iceberg.Read[row](newJob(), "db.t", iceberg.Catalog(source.url), iceberg.OnlyNewRows())
		return l.run(write(l, in, l.create), config)
	}
	for _, commits := range [][]string{{"a1"}, {"b1"}, {}, {"c1", "c2", "d1"}} {
		for _, text := range commits {
			source.add(text)
		}
		l.outcome(follow(local.Config{}), "")
	}
	l.expect("a1 b1 c1 c2 d1")

	source.add("a1", source.partitions) // the next commit drops the manifest that shows the removal
	source.add("e1")
	l.outcome(follow(local.Config{}), "OnlyNewRows needs the history")
	l.outcome(follow(local.Config{Adopt: true}), "")
	source.add("f1")
	source.add("f2")
	source.refuse(errUnsupported, "List")
	l.outcome(follow(local.Config{}), "can't find its manifest list")
	source.refuse(nil)
	l.outcome(follow(local.Config{}), "")
	l.expect("a1 b1 c1 c2 d1 f1 f2")
}
