package tablewrites

import (
	"io/fs"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/local"
)

// removeOrphans expires the old snapshots of an Iceberg table, and treats Fletch's own files as Trino does.
func (l *lake) removeOrphans() {
	l.catalog.edit(func(meta jsonObject) { all := meta["snapshots"].([]any); meta["snapshots"] = all[len(all)-1:] })
	kept := func(name string) bool {
		return strings.HasPrefix(name, "t/metadata/") && path.Base(name) == "version-hint.text"
	}
	must(0, l.Delete(l.t.Context(), slices.DeleteFunc(l.names("_fletch/"), kept)...))
}

// largeLedger returns an Iceberg table with a page, and a state that is too large for a property.
func largeLedger(t *testing.T, fail func(method, key string) error) *history {
	h := newHistory(t, "iceberg")
	h.t, h.Fail = t, fail
	if h.ingest(2000); len(h.names("state-")) == 0 || len(h.names("ledger-")) == 0 {
		t.Fatalf("the table has only %q", h.names("_fletch/"))
	}
	return h
}

func (h *history) expectEachFileOnce() {
	h.t.Helper()
	got := must(local.Collect(h.t.Context(), read[struct{ N int64 }](h.lake, newJob())))
	files := map[int64]bool{}
	for _, r := range got {
		files[r.N] = true
	}
	if len(got) != h.files || len(files) != h.files {
		h.t.Errorf("the table has %d rows of %d files, want %d", len(got), len(files), h.files)
	}
}

// move renames a consumed file, which only a page can tell from a new one.
func (h *history) move(name string) { must(0, os.Rename(h.input+"/"+name, h.input+"/moved-"+name)) }

func TestLedgerSurvivesTheRemovalOfOrphans(t *testing.T) {
	h := largeLedger(t, nil)
	for _, name := range []string{"1.jsonl", "2.jsonl"} {
		h.removeOrphans()
		h.move(name)
		h.ingest(70)
	}
	h.expectEachFileOnce()
	if len(h.names("_fletch/")) != 3 || len(h.names("t/data/_fletch/state-")) != 1 {
		t.Errorf("got %q, want a page, the state, and its copy", h.names("_fletch/"))
	}
}

func TestLedgerWithoutAShelter(t *testing.T) {
	h := largeLedger(t, func(method, key string) error {
		if method != "Stat" && strings.Contains(key, "metadata/_fletch") { // as in a table bucket of SeaweedFS
			return fault.WithClass(fault.User, errForbidden)
		}
		return nil
	})
	h.move("1.jsonl")
	h.ingest(70)
	if files := h.names("_fletch/"); len(files) != 2 {
		t.Errorf("got %q, want a page and a state", files)
	}

	must(0, h.Delete(t.Context(), h.names("ledger-")...))
	h.ingest(1)
	h.move("2.jsonl")
	h.outcome(h.try(local.Config{}), "moved-2.jsonl")

	h.removeOrphans()
	h.outcome(h.try(local.Config{}), "it has lost its list of consumed files")
	h.outcome(h.try(local.Config{Adopt: true}), "")
	h.ingest(1)
	h.expectEachFileOnce()
}

func TestUnreachableShelterIsNoLoss(t *testing.T) {
	l := newLake(t, "iceberg")
	l.Fail = func(_, key string) error {
		if strings.Contains(key, "metadata/_fletch") {
			return errLost
		}
		return nil
	}
	l.outcome(l.steps().Swap(t.Context(), "", nil, "ledger.0a", nil, []byte("page")), errLost.Error())
	_, err := l.steps().Load(t.Context(), "ledger.0a")
	l.outcome(err, errLost.Error())
}

func TestShelterOnADisk(t *testing.T) {
	l := newLake(t, "iceberg")
	l.root = t.TempDir()
	var old []byte
	for seed := range byte(2) {
		next := make([]byte, 64<<10)
		rand.NewChaCha8([32]byte{seed}).Read(next)
		l.outcome(l.steps().Swap(t.Context(), "", nil, stateKey, old, next), "")
		must(0, os.RemoveAll(l.root+"/data/_fletch"))
		old = next
	}
	if dirs := must(fs.Glob(os.DirFS(l.root), "metadata/_fletch/*")); len(dirs) != 1 {
		t.Errorf("the directories are %q, want one", dirs)
	}
}
