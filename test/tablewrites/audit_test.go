package tablewrites

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/sink"
	"fletch/internal/base/files/object"
	"fletch/internal/base/plan"
)

const stateKey = "state"

func (l *lake) steps(options ...sink.Option) *exec.Connector {
	job := write(l, engine.FromSlice(newJob(), rows("")), append(options, l.create, sink.By("part"))...)
	return job.Program()[len(job.Program())-1].Steps.In(must(job.Graph()))
}

func (l *lake) receipts(id, text string, options ...sink.Option) []string {
	s := asConnector(l, options...)
	must(0, s.Begin(l.t.Context(), id))
	return must(s.Write(l.t.Context(), id, "", slices.Values(rows(text))))
}

// store commits rows, with the ID of their sink as the state.
func (l *lake) store(id, text string) {
	var receipts []string
	if text != "" {
		receipts = l.receipts(id, text)
	}
	s := l.steps()
	old, _ := l.audit(s)
	must(0, s.Swap(l.t.Context(), id, receipts, stateKey, []byte(old), []byte(id)))
	must(0, s.Cleanup(l.t.Context(), id))
}

func (l *lake) audit(s *exec.Connector) (string, plan.Audit) {
	value, audit, err := s.Audit(l.t.Context(), stateKey)
	return string(must(value, err)), audit
}

func (l *lake) overwrite(key, text string) {
	must(l.Memory.Put(l.t.Context(), key, []byte(text), object.Condition{}))
}

func commitKey(version int) string { return fmt.Sprintf("t/_delta_log/%020d.json", version) }

// maintainer changes a table as other programs do. Each step makes one version.
type maintainer struct {
	*lake
	versions []version
}

type version struct {
	files    []string // in Delta Lake
	snapshot any      // in Iceberg
}

func maintain(l *lake, script string) *maintainer {
	m := &maintainer{l, make([]version, 1)}
	m.do(script)
	return m
}

func (m *maintainer) do(script string) {
	for step := range strings.FieldsSeq(script) {
		m.step(step)
		if m.catalog != nil {
			m.versions = append(m.versions, version{snapshot: m.catalog.meta["current-snapshot-id"]})
		} else {
			m.versions = append(m.versions, version{files: planned(m.lake, read[row](m.lake, newJob()))})
		}
	}
}

func (m *maintainer) step(step string) {
	switch verb, n := step[:len(step)-1], int(step[len(step)-1]-'0'); {
	case step == "other":
		m.addAsOther("z1")
	case step == "truncate":
		m.addAsOther("", sink.Replace())
	case step == "rowless":
		m.store(step, "")
	case step == "old":
		m.storeAsVersion19()
	case step == "recreate":
		m.reset(0, `"CREATE OR REPLACE TABLE"`)
	case step == "refill":
		m.refill()
	case verb == "to": // as Spark writes it
		m.reset(n, fmt.Sprintf(`"RESTORE","operationParameters":{"version":%d,"timestamp":null}`, n))
	case verb == "rs": // as delta-rs writes it
		m.reset(n, fmt.Sprintf(`"RESTORE","operationParameters":{"version":"%d"}`, n))
	case verb == "time":
		m.reset(n, `"RESTORE","operationParameters":{"version":null,"timestamp":"2026-05-01 12:00:00.0"}`)
	case verb == "expire":
		m.expireVersion(n)
	default:
		m.store(step, "a1")
	}
}

// reset gives the table the files of an earlier version.
func (m *maintainer) reset(to int, operation string, actions ...string) {
	was, next := m.versions[len(m.versions)-1], m.versions[to]
	if m.catalog != nil {
		m.catalog.edit(func(meta jsonObject) { meta["current-snapshot-id"] = next.snapshot })
		return
	}
	for kind, lists := range map[string][2][]string{"remove": {was.files, next.files}, "add": {next.files, was.files}} {
		for _, name := range lists[0] {
			if !slices.Contains(lists[1], name) {
				actions = append(actions, fileAction(kind, name))
			}
		}
	}
	m.log(append(actions, `{"commitInfo":{"operation":`+operation+`}}`)...)
}

func fileAction(kind, name string) string {
	return fmt.Sprintf(`{%q:{"path":%q,"size":1,"partitionValues":{"part":"a"},"stats":"{\"numRecords\":1}"}}`,
		kind, name)
}

// refill recreates the table with one row.
func (m *maintainer) refill() {
	m.reset(0, `"REPLACE TABLE AS SELECT"`, fileAction("add", "copy"))
	if m.catalog == nil {
		return
	}
	m.addAsOther("a1")
	m.catalog.edit(func(meta jsonObject) { lastSummary(meta)["engine-name"] = "spark" })
}

func lastSummary(meta jsonObject) jsonObject {
	all := meta["snapshots"].([]any)
	return all[len(all)-1].(jsonObject)["summary"].(jsonObject)
}

func (m *maintainer) storeAsVersion19() {
	if m.catalog == nil {
		m.store("old", "a1")
		key := commitKey(len(m.versions))
		m.overwrite(key, strings.Replace(m.text(key), `,"fletchSink":"old"`, "", 1))
		return
	}
	m.addAsOther("")
	before := maps.Clone(m.catalog.meta["properties"].(jsonObject))
	m.store("old", "a1")
	m.catalog.edit(func(meta jsonObject) {
		maps.DeleteFunc(lastSummary(meta), func(name string, _ any) bool { return strings.HasPrefix(name, "fletch.") })
		for name, value := range meta["properties"].(jsonObject) {
			if strings.HasPrefix(name, "fletch.state.") {
				before[name] = value
			}
		}
		meta["properties"] = before
	})
}

// expireVersion must be the last step.
func (m *maintainer) expireVersion(n int) {
	if m.catalog != nil {
		m.catalog.edit(func(meta jsonObject) {
			expired := func(s any) bool { return s.(jsonObject)["snapshot-id"] == m.versions[n].snapshot }
			meta["snapshots"] = slices.DeleteFunc(meta["snapshots"].([]any), expired)
		})
		return
	}
	for range 10 {
		m.log(`{"commitInfo":{}}`)
	}
	m.addAsOther("z0") // with a checkpoint
	must(0, m.Delete(m.t.Context(), commitKey(n)))
}

func TestAuditOfRestores(t *testing.T) {
	for script, want := range map[string]string{ // undone and revived
		"A B other":                 `[] []`,
		"A B truncate":              `[] []`,
		"A other to1":               `[] []`,
		"A B other C to1 other":     `["C" "B"] []`,
		"A B C time1":               `["C" "B"] []`,
		"A rowless to1":             `["rowless"] []`,
		"A rowless rs1":             `["rowless"] []`,
		"A B C to2 rs1":             `["C" "B"] []`,
		"A B C to1 to2":             `["C"] []`,
		"A B C time1 time3":         `[] []`,
		"A B to1 C":                 `[] []`,
		"A B to1 C to2":             `["C"] ["B"]`,
		"A B time1 C time2":         `["C"] ["B"]`,
		"A B to1 C to1":             `["C"] []`,
		"A old to1":                 `[""] []`,
		"old B to1":                 `["B"] []`,
		"other old to1":             `[""] []`,
		"A B to1 old":               `["B"] []`,
		"A B recreate other":        `["B" "A"] []`,
		"A B refill":                `[""] []`,
		"A refill":                  `[] []`,
		"A B refill C":              `[] []`,
		"A B refill to2":            `[] []`,
		"other other refill old":    `[] []`,
		"A recreate B to1":          `["B"] ["A"]`,
		"A B C to1 expire2":         `["C" ""] []`,
		"A B to1 expire2":           `[""] []`,
		"A B to1 other expire1":     `["B"] []`,
		"A other other expire2":     `[] []`,
		"A other other to2 expire1": `[] []`,
	} {
		t.Run(script, func(t *testing.T) {
			inBoth(t, func(t *testing.T, l *lake) {
				_, audit := maintain(l, script).audit(l.steps())
				if got := fmt.Sprintf("%q %q", audit.Undone, audit.Revived); got != want {
					t.Errorf("got %s, want %s", got, want)
				}
			})
		})
	}
}

func TestHiddenHistoryIsNoRestore(t *testing.T) {
	l := newLake(t, "iceberg")
	l.catalog.hidesHistory = true
	if _, audit := maintain(l, "A truncate other").audit(l.steps()); audit.Undone != nil {
		t.Errorf("got %+v", audit)
	}
}

func TestRestoreWithTheState(t *testing.T) {
	l := newLake(t, "iceberg")
	m := maintain(l, "A")
	state := regexp.MustCompile(`"fletch\.state\.[^,}]*`).Find(must(json.Marshal(l.catalog.meta)))
	m.do("B to1")
	l.catalog.edit(func(meta jsonObject) {
		must(0, json.Unmarshal(fmt.Appendf(nil, "{%s}", state), new(meta["properties"].(jsonObject))))
	})
	if value, audit := l.audit(l.steps()); value != "A" || audit.Undone != nil {
		t.Errorf("got %s, %+v", value, audit)
	}
}

func TestRestoreAfterTheAudit(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		m, s := maintain(l, "A B"), l.steps()
		swap := func(old, id string) error {
			return s.Sparing(nil).Swap(t.Context(), id, nil, stateKey, []byte(old), []byte(id))
		}
		l.audit(s)
		l.aroundCommit(func(commit func() error) error { m.do("to1"); return commit() })
		if err := swap("B", "C"); !errors.Is(err, exec.ErrConflict) {
			t.Errorf("got %v", err)
		}
		l.audit(s)
		l.outcome(errors.Join(swap("B", "C"), swap("C", "D")), "")
	})
}

// A try that reads a long history between its look at the head and its write would lose every race with a busy writer.
func TestCommitDoesNotRepeatTheAudit(t *testing.T) {
	l := newLake(t, "delta")
	l.store("A", "a1")
	for range 10 {
		l.log(`{"commitInfo":{}}`)
	}
	l.addAsOther("z0") // with a checkpoint
	s := l.steps()
	l.audit(s)
	l.Fail = func(_, key string) error {
		if key == commitKey(2) {
			return errForbidden
		}
		return nil
	}
	l.outcome(s.Swap(t.Context(), "B", nil, stateKey, []byte("A"), []byte("B")), "")
}

func TestAuditOfContents(t *testing.T) {
	for script, want := range map[string]plan.Contents{
		"": plan.NoRecords, "rowless": plan.NoRecords, "A truncate": plan.NoRecords, "A other": plan.SomeRecords,
		"other": plan.UnrecordedRecords, // Fletch writes these rows without state, as version 1.10 does
	} {
		inBoth(t, func(t *testing.T, l *lake) {
			_, audit := maintain(l, script).audit(l.steps())
			if audit.Contents != want {
				t.Errorf("%s: got %+v", script, audit)
			}
		})
	}
}

func TestStateFileIsRemoved(t *testing.T) {
	l := newLake(t, "delta")
	expect := func(want string) {
		t.Helper()
		if value, audit := l.audit(l.steps()); value != want || audit.StateLost != (want == "") {
			t.Errorf("got %q, %+v, want %q", value, audit, want)
		}
	}
	l.store("A", "a1")
	must(0, l.Delete(t.Context(), l.names("t/_fletch/")...)) // as Trino's vacuum does
	expect("A")
	l.store("B", "a2")
	must(0, l.Delete(t.Context(), l.names("state-")...))
	expect("")
	_, err := l.steps().Load(t.Context(), stateKey)
	l.outcome(err, "restore the table")
	l.store("C", "a3")
	l.overwrite(l.names("t/_fletch/state-")[0], "")
	expect("")
	l.store("D", "a4")
	expect("D")
	if files := l.names("state-"); len(files) != 2 {
		t.Errorf("the states are %v", files)
	}
}

func TestPages(t *testing.T) {
	dirs := map[string]string{"disk": "", "delta": "t/_delta_log/_fletch", "iceberg": "t/metadata/_fletch/ledger-0a"}
	for format, dir := range dirs {
		l, page := newLake(t, format), []byte("page")
		swap := func(old, next []byte) {
			l.outcome(l.steps().Swap(t.Context(), "", nil, "ledger.0a", old, next), "")
			if got := must(l.steps().Load(t.Context(), "ledger.0a")); string(got) != string(next) {
				t.Errorf("%s: got %q, want %q", format, got, next)
			}
		}
		swap(nil, page)
		l.add("a1")
		l.aroundCommit(func(func() error) error { return errForbidden })
		swap(nil, page)
		if files := l.names("ledger-"); dir != "" && path.Dir(files[0]) != dir {
			t.Errorf("the pages are %v", files)
		}
		swap(page, nil)
	}
}
