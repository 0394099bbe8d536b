package iceberg

import (
	"fmt"
	"testing"
)

func (l *lake) since(id int, options ...Option) string {
	return planned(listing(l.save(), fmt.Sprintf("snapshot %d of u", id), "", append(options, OnlyNewRows())...))
}

func TestAppended(t *testing.T) {
	l := newLake(t.TempDir())
	expect(t, must(listing(l.save(), "", "")).Snapshot, "snapshot -1 of u")
	a := l.manifest(0, object{"path": "/a"})
	l.commit("append", a)
	l.commit("overwrite", a, l.manifest(0, object{"path": "/b"}))["summary"].(object)["added-data-files"] = "1"
	l.commit("replace", l.manifest(0, object{"path": "/ab"}))
	merged := l.manifest(0, object{"path": "/ab", "status": existing, "commit": 3, "seq": 3}, object{"path": "/c"})
	l.commit("append", merged)
	l.commit("delete", merged)
	for id, want := range map[int]string{-1: "/ab /c", 1: "/b /c", 2: "/c", 4: "", 5: "", 9: "error: has expired"} {
		expect(t, l.since(id), want)
	}
	expect(t, l.since(1, Snapshot(3)), "/b")
	expect(t, l.since(4, Snapshot(3)), "error: select a later one")
	l.meta["current-snapshot-id"] = 3
	expect(t, l.since(4), "error: does not descend")
	l.snapshots[0]["parent-snapshot-id"] = 3
	expect(t, l.since(4), "error: does not descend")
	l.meta["current-snapshot-id"] = 5
	l.snapshots = l.snapshots[1:]
	expect(t, l.since(1), "/b /c")
	l.snapshots = l.snapshots[1:]
	expect(t, l.since(1), "error: before snapshot 3 has expired")
	l.meta["table-uuid"] = "v"
	expect(t, l.since(4), "error: another table")
	expect(t, l.since(-1), "error: another table")
}

func TestChanged(t *testing.T) {
	for name, change := range map[string]func(l *lake, a object) []object{
		"deleted file": func(l *lake, _ object) []object {
			return []object{l.manifest(0, object{"path": "/a", "status": deleted})}
		},
		"dropped manifest": func(*lake, object) []object { return nil },
		"delete file": func(l *lake, a object) []object {
			return []object{a, l.manifest(0, object{"path": "/d", "content": 1})}
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLake(t.TempDir())
			a := l.manifest(0, object{"path": "/a"})
			l.commit("append", a)
			list := append(change(l, a), l.manifest(0, object{"path": "/b"}))
			l.commit("overwrite", list...)
			l.commit("append", append(list, l.manifest(0, object{"path": "/c"}))...)
			for range 2 {
				expect(t, l.since(1), "error: snapshot 2 (overwrite) has changed")
				expect(t, l.since(1, SkipChanges()), "/c")
				l.snapshots = l.snapshots[1:]
			}
		})
	}
}

func TestParentIsCleared(t *testing.T) {
	l := newLake(t.TempDir())
	var list []object
	for i, path := range []string{"/a", "/b", "/c"} {
		list = append(list, l.manifest(0, object{"path": path}))
		l.commit("append", list...)["sequence-number"] = i + 1
	}
	l.snapshots = l.snapshots[2:]
	delete(l.snapshots[0], "parent-snapshot-id")
	expect(t, l.since(2), "/c")
	expect(t, l.since(1), "error: has expired")
}

func TestOutdatedMetadataFile(t *testing.T) {
	l := newLake(t.TempDir())
	a := l.manifest(0, object{"path": "/a"})
	l.commit("append", a)
	l.meta["last-updated-ms"] = 1000
	outdated := l.put("v1.metadata.json", l.text())
	l.commit("append", a)["timestamp-ms"] = 1001
	position := must(listing(l.save(), "", "")).Snapshot
	expect(t, position, "snapshot 2 (1970-01-01T00:00:01.001Z) of u")
	expect(t, planned(listing(outdated, position, "", OnlyNewRows())), "error: select a later one")
}
