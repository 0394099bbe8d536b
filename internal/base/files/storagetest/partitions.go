package storagetest

import (
	"fmt"
	"strings"
	"testing"

	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// testPartitions replaces partitions that have files of earlier runs and of other programs.
func testPartitions(t *testing.T, path string) {
	const ofSpark = "part-00000-0b1c2d3e-0000-4000-8000-123456789abc.c000.txt"
	ctx := t.Context()
	first := Run{Job: "a-1-0", Name: "a", Parts: []string{"day=1/a", "day=2/a"}, Quarantine: "a\n", Partitions: true}.
		Publish(t, path)
	dir, err := provider.FolderBelow(ctx, path, "day=2")
	must(t, err)
	must(t, dir.Put(ctx, ofSpark, []byte("spark")))
	must(t, dir.Put(ctx, "data_0.txt", []byte("other")))

	second := Run{Job: "b-1-0", Name: "b", Parts: []string{"day=2/b", "day=3/b"}, Partitions: true}
	if err := second.Stage(t, path)(); !strings.Contains(fmt.Sprint(err), `"day=2/data_0.txt" is no part`) {
		t.Errorf("the error is %v", err)
	}
	must(t, publish.Revoke(second.Job, at(path, plan.Append)))
	if found := read(t, path); len(found) != 4 {
		t.Errorf("after the refusal, the output has %q", found)
	}

	must(t, dir.Delete(ctx, "data_0.txt"))
	second.Job = "b-2-0"
	again := second.Publish(t, path)
	must(t, first())
	must(t, again())
	WantRows(t, path, "a\n", "day=1/a", "day=2/b", "day=3/b")

	Run{Job: "c-1-0", Name: "c", Partitions: true}.Publish(t, path)
	WantRows(t, path, "a\n", "day=1/a", "day=2/b", "day=3/b")
}
