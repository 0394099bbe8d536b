package tablewrites

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/connector"
	"fletch/engine"
	"fletch/fault"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/internal/base/files/object"
	"fletch/internal/base/sys/disktest"
	"fletch/local"
	"fletch/report"
)

func (l *lake) ignoreConditions() { l.ThirdParty, l.IgnoresAbsent, l.IgnoresVersion = true, true, true }

var errUnsupported = fault.WithClass(fault.Permanent, errors.ErrUnsupported)

// refuse makes the store refuse all calls of some methods.
func (l *lake) refuse(with error, methods ...string) {
	l.Fail = func(method, _ string) error {
		if slices.Contains(methods, method) {
			return with
		}
		return nil
	}
}

// dropLastCommit makes the table forget a commit that it has accepted.
func (l *lake) dropLastCommit() {
	if l.catalog == nil {
		commits := l.names(".json")
		must(0, l.Delete(l.t.Context(), commits[len(commits)-1]))
		return
	}
	l.catalog.edit(func(meta jsonObject) {
		all := meta["snapshots"].([]any)
		meta["snapshots"], meta["current-snapshot-id"] = all[:len(all)-1], all[len(all)-2].(jsonObject)["snapshot-id"]
		meta["properties"] = jsonObject{}
	})
}

// declared returns a URL with the option that the refusal of a job names.
func declared(t *testing.T, url string, refusal error) string {
	t.Helper()
	option := regexp.MustCompile(`ignores the conditions .* add the option (\S+) to the URL`).
		FindStringSubmatch(fmt.Sprint(refusal))
	if option == nil {
		t.Fatalf("the job says %v", refusal)
	}
	return url + "?" + option[1]
}

func (l *lake) keys() (keys []string) {
	for _, o := range must(l.List(l.t.Context(), "", object.Cursor{})).Objects {
		keys = append(keys, o.Key)
	}
	return keys
}

func TestIgnoredConditionsNeedASingleWriter(t *testing.T) {
	for _, format := range []string{"delta", "iceberg", "directory"} {
		for _, config := range []local.Config{{}, {RunID: "monday"}} {
			l := newLake(t, format)
			l.ignoreConditions()
			run := func(url, id string) (report.Job, error) {
				in := engine.FromSlice(newJob(), rows(id))
				switch format {
				case "delta":
					delta.Write(in, url, l.create)
				case "iceberg":
					iceberg.Write(in, url, "db.t", l.create)
				default:
					jsonio.WriteWith(in, url, sink.Append())
				}
				return local.Run(t.Context(), in.Job(), config)
			}
			url := cmp.Or(l.url, l.root)
			_, refusal := run(url, "a1")
			if left := l.keys(); len(left) > 0 && format != "iceberg" { // only its new table says where the store is
				t.Errorf("%s: the refused job leaves %q", format, left)
			}
			result, err := run(declared(t, url, refusal), "a2")
			if err != nil || strings.Contains(fmt.Sprint(result.Warnings), "lose commits") {
				t.Fatalf("%s: after following the advice: %v, %q", format, err, result.Warnings)
			}
			before := l.keys()
			config.RunID = strings.ReplaceAll(config.RunID, "monday", "tuesday")
			_, refusal = run(url, "a3")
			if declared(t, url, refusal); !slices.Equal(l.keys(), before) {
				t.Errorf("%s: the refused job has changed %q to %q", format, before, l.keys())
			}
			if format != "directory" {
				l.expect("a2")
			}
		}
	}
}

// TestNewDirectoryWithIgnoredConditions needs no option, because the job reads its commit back.
func TestNewDirectoryWithIgnoredConditions(t *testing.T) {
	for _, options := range []string{"", "?single_writer=true"} {
		l := newLake(t, "directory")
		l.ignoreConditions()
		in := engine.FromSlice(newJob(), rows("a1"))
		jsonio.Write(in, l.root+options)
		if result := must(local.Run(t.Context(), in.Job(), local.Config{})); len(result.Warnings) > 0 {
			t.Errorf("with %q, the job says %q", options, result.Warnings)
		}
		if got := must(local.Collect(t.Context(), jsonio.Read[row](newJob(), l.root))); !slices.Equal(got, rows("a1")) {
			t.Errorf("with %q, the output has %v", options, got)
		}
	}
}

func TestAppendNeedsTheAnswerOfTheProbe(t *testing.T) {
	l := newLake(t, "directory")
	l.ignoreConditions()
	l.Fail = func(_, key string) error {
		if strings.Contains(key, "/probe-") {
			return fault.WithClass(fault.Permanent, errForbidden)
		}
		return nil
	}
	in := engine.FromSlice(newJob(), rows("a1"))
	jsonio.WriteWith(in, l.root, sink.Append())
	if err := l.run(in.Job(), local.Config{}); !errors.Is(err, errForbidden) {
		t.Errorf("got %v", err)
	}
}

func TestRefusedConditionsStopAJobBeforeItsWork(t *testing.T) {
	for _, format := range []string{"delta", "iceberg", "directory"} {
		l := newLake(t, format)
		l.ThirdParty, l.Fail = true, func(method, key string) error {
			if method == "Put" && l.Has(key) {
				return errUnsupported
			}
			return nil
		}
		var worked atomic.Bool
		in := engine.Map(engine.FromSlice(newJob(), rows("a1")), func(r row) row { worked.Store(true); return r })
		if format == "directory" {
			jsonio.Write(in, l.root)
		} else {
			write(l, in, l.create)
		}
		if l.outcome(l.run(in.Job(), local.Config{}), "unsupported"); worked.Load() {
			t.Errorf("%s: the job has done its work", format)
		}
	}
}

func TestLostCommitIsAnErrorAndKeepsItsFiles(t *testing.T) {
	for _, runID := range []string{"", "monday"} {
		inBoth(t, func(t *testing.T, l *lake) {
			l.add("a1")
			run := func() error {
				return l.run(write(l, engine.FromSlice(engine.NewJob("nightly"), rows("a2"))), local.Config{RunID: runID})
			}
			l.aroundCommit(func(commit func() error) error {
				defer l.add("b1")
				defer l.dropLastCommit()
				return commit()
			})
			l.outcome(run(), "the commit is lost")
			l.expect("a1 b1")
			l.outcome(run(), "") // as the error advises
			if l.expect("a1 a2 b1"); len(l.names(".parquet")) != 4 {
				t.Errorf("the data files are %q", l.names(".parquet"))
			}
		})
	}
}

func TestDroppedCommitIsRepeated(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		l.add("a1")
		l.aroundCommit(func(commit func() error) error { defer l.dropLastCommit(); return commit() })
		l.add("a2")
		l.expect("a1 a2")
	})
}

func TestCommitIsReplacedByItsEarlierTry(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		l.add("a1")
		l.aroundCommit(func(first func() error) error {
			l.aroundCommit(func(second func() error) error {
				must(0, second())
				l.dropLastCommit()
				return first()
			})
			return errLost
		})
		l.add("a2")
		l.expect("a1 a2")
	})
}

func TestCommitThatIsLostLaterKeepsItsFiles(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		commit, cleanup := stage(l)
		l.outcome(commit(), "")
		l.dropLastCommit()
		l.add("b1")
		if l.outcome(cleanup(), ""); len(l.staged()) != 1 {
			t.Errorf("the clean-up leaves %q", l.staged())
		}
	})
}

func TestLostCommitIsInNoCheckpoint(t *testing.T) {
	l := newLake(t, "delta")
	l.add("a1")
	for range 8 {
		l.log(`{"commitInfo":{}}`)
	}
	l.aroundCommit(func(commit func() error) error {
		defer l.log(`{"commitInfo":{}}`)
		defer l.dropLastCommit()
		return commit()
	})
	l.outcome(put(l, rows("a2")), "the commit is lost")
	l.aroundCommit(func(commit func() error) error { defer l.log(`{"commitInfo":{}}`); return commit() })
	l.add("a3")
	if l.expect("a1 a3"); len(l.names(".checkpoint")) != 1 || len(l.names("11.checkpoint")) != 1 {
		t.Errorf("the checkpoints are %q, want that of version 11", l.names(".checkpoint"))
	}
}

func TestLateCommitWithoutConditionsFindsItsFiles(t *testing.T) {
	l := newLake(t, "delta")
	l.ignoreConditions()
	l.root += "?single_writer=true"
	commit, cleanup := stage(l)
	l.aroundCommit(func(commit func() error) error { return errors.Join(cleanup(), commit()) })
	l.outcome(commit(), "")
	l.expect("a1 a2")
}

func TestCredentialsMayNotListOrDelete(t *testing.T) {
	l := newLake(t, "iceberg")
	l.refuse(fault.WithClass(fault.User, errForbidden), "List", "Unfinished", "Delete")
	commit, cleanup := stage(l)
	l.aroundCommit(func(commit func() error) error { l.add("c1"); return commit() })
	l.outcome(errors.Join(commit(), cleanup()), "")
	l.expect("a1 a2 c1")
}

func TestTableBucket(t *testing.T) {
	l := newLake(t, "iceberg")
	l.ThirdParty = true
	l.refuse(errUnsupported, "List", "Unfinished", "Delete", "DeleteVersion")
	for _, day := range []string{"a2", "a3", "a2"} {
		l.outcome(l.run(write(l, engine.FromSlice(newJob(), rows(day)), l.create, sink.By("part")), local.Config{RunID: day}), "")
	}
	l.expect("a2 a3")
	l.add("b1", sink.Replace())
	commit, cleanup := stage(l)
	l.aroundCommit(func(commit func() error) error { l.add("c1"); return commit() })
	l.outcome(errors.Join(commit(), cleanup(), cleanup()), "")
	l.expect("a1 a2 b1 c1")
	l.refuse(nil)
	if records := l.names("_fletch/runs"); len(records) != 1 || l.text(records[0]) != "" {
		t.Errorf("the records of runs are %q, want an empty one", records)
	}
}

func TestMissingFileIsFoundWithoutAListing(t *testing.T) {
	l := newLake(t, "iceberg")
	commit, _ := stage(l)
	must(0, l.Delete(t.Context(), l.staged()[0]))
	if l.refuse(errUnsupported, "List"); !errors.Is(commit(), connector.ErrNotStaged) {
		t.Errorf("got %v", commit())
	}
}

func TestFileSystemWithoutHardLinks(t *testing.T) {
	l := newLake(t, "disk")
	commit, _ := stage(l)
	begin := func() error { return asConnector(l).Begin(t.Context(), "next") }
	disktest.Refusing(t, unix.EOPNOTSUPP, []uint32{unix.SYS_LINKAT}, func() { l.outcome(errors.Join(begin(), commit()), "") })
	l.expect("a1 a2")
	disktest.Refusing(t, unix.EINVAL, []uint32{unix.SYS_LINKAT, unix.SYS_RENAMEAT2}, func() {
		l.outcome(begin(), "neither hard links nor renames")
	})
	if left := l.names(".tmp"); len(left) > 0 {
		t.Errorf("%q is left", left)
	}
}
