package tablewrites

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/delta"
	"fletch/format/sink"
	"fletch/internal/base/files/object"
	"fletch/local"
)

func TestModes(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		l.add("a1 b1 c1")
		l.outcome(put(l, rows("a2 d2")), "") // the table knows its partitions
		l.expect("a1 a2 b1 c1 d2")
		l.add("a3 e3", l.partitions)
		l.add("", l.partitions)
		l.expect("a3 b1 c1 d2 e3")
		l.add("c4", l.partitions)
		l.expect("a3 b1 c4 d2 e3")
		l.add("b5", sink.Replace())
		l.expect("b5")
		l.add("", sink.Replace())
		l.expect("")
	})
}

func TestAnotherWriterWinsTheRace(t *testing.T) {
	appends := func(text string) func(*lake) { return func(l *lake) { l.add(text) } }
	replaces := func(l *lake) { l.add("a7", sink.Replace()) }
	addsColumn := func(required bool) func(*lake) {
		return func(l *lake) {
			l.alter(func(columns []any) []any {
				return append(columns, jsonObject{"id": 9, "name": "new", "type": "long", "required": required, "nullable": !required})
			})
		}
	}
	for name, c := range map[string]struct {
		mode       string
		other      func(*lake)
		fails, has string
	}{
		"appends":                       {"append", appends("a7"), "", "a1 a2 a7 b1"},
		"append after a replacement":    {"append", replaces, "", "a2 a7"},
		"an optional column":            {"append", addsColumn(false), "", "a1 a2 b1"},
		"a required column":             {"append", addsColumn(true), "columns have changed", "a1 b1"},
		"replacement after an append":   {"replace", appends("b7"), "have changed while it ran", "a1 b1 b7"},
		"replacements":                  {"replace", replaces, "since this one began", "a7"},
		"a rewrite after a replacement": {"rewrite", replaces, "--recompute", "a7"},
		"another partition":             {"partitions", appends("b7"), "", "a2 b1 b7"},
		"the same partition":            {"partitions", appends("a7"), "have changed while it ran", "a1 a7 b1"},
	} {
		t.Run(name, func(t *testing.T) {
			inBoth(t, func(t *testing.T, l *lake) {
				l.add("a1 b1")
				l.aroundCommit(func(commit func() error) error { c.other(l); return commit() })
				in := engine.FromSlice(newJob(), rows("a2"))
				if c.mode == "rewrite" {
					in = read[row](l, newJob())
				}
				modes := map[string]sink.Option{"append": sink.Append(), "replace": sink.Replace(), "rewrite": sink.Replace(), "partitions": l.partitions}
				l.outcome(l.run(write(l, in, modes[c.mode]), local.Config{}), c.fails)
				l.expect(c.has)
			})
		})
	}
}

func TestRetryOfARewriteReadsTheNewRows(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		l.add("a1")
		rewrite := func(config local.Config) error {
			return l.run(write(l, engine.Map(read[row](l, newJob()), func(r row) row { r.N++; return r }), sink.Replace()), config)
		}
		l.aroundCommit(func(func() error) error { return errForbidden })
		l.outcome(rewrite(local.Config{RunID: "monday"}), "orbidden")
		l.add("b1")
		l.outcome(rewrite(local.Config{RunID: "monday"}), "")
		l.expect("a2 b2")
	})
}

func TestRacingJobs(t *testing.T) {
	for _, format := range []string{"disk", "delta", "iceberg"} {
		l := newLake(t, format)
		var jobs sync.WaitGroup
		configs := []local.Config{{RunID: "monday"}, {}}
		for _, r := range rows("a1 a2 a3 b4 b5 b6") {
			jobs.Go(func() {
				job := write(l, engine.FromSlice(engine.NewJob(string(rune('a'+r.N))), []row{r}), l.create)
				l.outcome(l.run(job, configs[r.N%2]), "")
			})
		}
		jobs.Wait()
		if l.expect("a1 a2 a3 b4 b5 b6"); len(l.staged()) > 0 || len(l.names("state-")) > 2 || len(l.names(".avro")) > 12 {
			t.Errorf("%s: lost tries have left files: %v", format, l.names(""))
		}
	}
}

var errLost = errors.New("the connection is lost")

func TestUnknownOutcome(t *testing.T) {
	for name, around := range map[string]func(commit func() error) error{
		"lost request": func(func() error) error { return errLost },
		"lost answer":  func(commit func() error) error { return errors.Join(commit(), errLost) },
		"sent twice":   func(commit func() error) error { return errors.Join(commit(), commit()) },
		"then refused": func(commit func() error) error { return errors.Join(commit(), errForbidden) },
	} {
		t.Run(name, func(t *testing.T) {
			inBoth(t, func(t *testing.T, l *lake) {
				l.add("a1")
				l.aroundCommit(around)
				l.add("a2")
				l.expect("a1 a2")
			})
		})
	}
}

// stage returns the last steps of a job that has staged a2 for a table with a1.
func stage(l *lake) (commit, cleanup func() error) {
	l.add("a1")
	s, ctx := asConnector(l), l.t.Context()
	must(0, s.Begin(ctx, "id"))
	receipt := must(s.Write(ctx, "id", "", slices.Values(rows("a2"))))
	return func() error { return s.Commit(ctx, "id", [][]string{receipt}) }, func() error { return s.Cleanup(ctx, "id") }
}

func TestRequestArrivesAfterTheCleanup(t *testing.T) {
	for _, answer := range []error{errLost, errForbidden} {
		inBoth(t, func(t *testing.T, l *lake) {
			commit, cleanup := stage(l)
			delayed := make(chan func() error, 1)
			l.aroundCommit(func(commit func() error) error { delayed <- commit; return answer })
			if commit() == nil || cleanup() != nil || (<-delayed)() == nil || len(l.staged()) > 0 {
				t.Errorf("%v: the clean-up has not fenced off the request, or has left %v", answer, l.staged())
			}
			l.expect("a1")
		})
	}
}

func TestOutcomeHasExpired(t *testing.T) {
	for _, answer := range []error{errLost, errors.Join(errRequirement, object.ErrChanged)} {
		inBoth(t, func(t *testing.T, l *lake) {
			commit, cleanup := stage(l)
			l.aroundCommit(func(commit func() error) error { must(0, commit()); l.expire(); return answer })
			commit()
			if l.catalog == nil {
				l.outcome(commit(), "may be published")
			} else {
				l.outcome(commit(), "") // its manifest is still there
			}
			l.outcome(cleanup(), "")
			l.expect("a1 a2 z0")
		})
	}
}

func TestLaterRunCompletesTheCommit(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		second := newLake(t, "delta")
		run := func(text string) error {
			in := engine.FromSlice(newJob(), rows(text))
			write(l, in, l.create)
			return l.run(write(second, in), local.Config{RunID: "monday"})
		}
		second.add("")
		second.aroundCommit(func(func() error) error { return errForbidden })
		l.outcome(run("a1"), "repeat the command")
		l.outcome(run("a2"), "")
		l.expect("a1")
		second.expect("a1")
	})
}

func TestRewriteBeginsAtTheVersionThatItReads(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		l.add("a1")
		job := write(l, read[row](l, newJob()), sink.Replace())
		list := job.Program()[0].ListTable
		job.Program()[0].ListTable = func(ctx context.Context, r exec.TableRequest) (exec.TableListing, error) {
			defer l.add("b1")
			return list(ctx, r)
		}
		l.outcome(l.run(job, local.Config{}), "have changed while it ran")
		l.expect("a1 b1")
	})
}

func TestRestoreFromACopy(t *testing.T) {
	l, backup := newLake(t, "disk"), newLake(t, "disk")
	l.add("a1")
	must(0, os.CopyFS(backup.root, os.DirFS(l.root)))
	l.add("a2")
	l.outcome(l.run(write(l, read[row](backup, newJob()), sink.Replace()), local.Config{}), "")
	l.expect("a1")
}

func TestStagedFileIsVacuumed(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		commit, _ := stage(l)
		must(0, l.Delete(t.Context(), l.staged()[0]))
		if err := commit(); !errors.Is(err, connector.ErrNotStaged) {
			t.Errorf("got %v", err)
		}
		l.expect("a1")
	})
}

func TestStateSurvives(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		source := newLake(t, "delta")
		copyNew := func(name string, options ...sink.Option) error {
			return l.run(write(l, delta.Read[row](newJob(), source.root, delta.OnlyNewRows()), append(options, l.create)...), local.Config{RunID: name})
		}
		l.add("")
		source.add("a1")
		l.outcome(copyNew("monday"), "")
		source.add("a2")
		l.add("b1")
		l.expire()
		l.expire()
		l.outcome(copyNew("monday"), "")
		l.expect("a1 b1 z0 z0")
		l.add("c1", sink.Replace())
		l.stopped(copyNew("tuesday"), "has overwritten rows")
		l.expect("c1")
		tuesday := write(l, delta.Read[row](newJob(), source.root, delta.OnlyNewRows()))
		l.outcome(l.run(tuesday, adopting(ordinary("tuesday"))), "")
		l.expect("a2 c1")
		source.add("a3")
		l.outcome(copyNew("", l.partitions), "append instead")
	})
}

func TestRetryOfAnEarlierPartitionIsNotSkipped(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		day := func(text string) error {
			return l.run(write(l, engine.FromSlice(newJob(), rows(text)), l.partitions), local.Config{RunID: text})
		}
		l.add("")
		l.aroundCommit(func(func() error) error { return errForbidden })
		l.outcome(day("a1"), "orbidden")
		l.outcome(errors.Join(day("b1"), day("a1")), "")
		l.expect("a1 b1")
	})
}
