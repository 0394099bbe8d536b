package tablewrites

import (
	"errors"
	"path"
	"testing"
)

// The clean-up follows a commit whose answer was lost, in a process that knows the table's location or in a new one.
func TestCleanupSparesAnUnreachableTable(t *testing.T) {
	for name, hide := range map[string]func(*lake) (restore func()){
		"iceberg/renamed":  (*lake).rename,
		"iceberg/replaced": func(l *lake) func() { defer l.add(""); return l.rename() },
		"iceberg/refusing": func(l *lake) func() {
			l.catalog.refuses.Store(true)
			return func() { l.catalog.refuses.Store(false) }
		},
		"delta/without its log": hideLog,
	} {
		t.Run(name, func(t *testing.T) {
			l := newLake(t, path.Dir(name))
			receipts, s := l.receipts("id", "a1"), l.steps()
			l.aroundCommit(func(commit func() error) error { return errors.Join(commit(), errLost) })
			if s.Swap(t.Context(), "id", receipts, stateKey, nil, []byte("A")) == nil {
				t.Fatal("the commit is not in doubt")
			}
			restore := hide(l)
			t.Log(l.steps().Cleanup(t.Context(), "id"), s.Cleanup(t.Context(), "id"))
			restore()
			l.expect("a1")
			if state, _ := l.audit(l.steps()); state != "A" {
				t.Errorf("the state is %q", state)
			}
		})
	}
}

func (l *lake) rename() (restore func()) {
	var was jsonObject
	l.catalog.edit(func(meta jsonObject) { was, l.catalog.meta = meta, nil })
	return func() { l.catalog.edit(func(jsonObject) { l.catalog.meta = was }) }
}

func hideLog(l *lake) (restore func()) {
	commits := []string{l.text(commitKey(0)), l.text(commitKey(1))}
	must(0, l.Delete(l.t.Context(), commitKey(0), commitKey(1)))
	return func() {
		for version, text := range commits {
			l.overwrite(commitKey(version), text)
		}
	}
}
