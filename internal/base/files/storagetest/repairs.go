package storagetest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

func testRepairs(t *testing.T, path string) {
	Run{Job: "a-1-0", Name: "a", Parts: []string{"day=1/a"}, Quarantine: "a\n"}.Publish(t, path)
	original := Run{Job: "b-1-0", Name: "b", Parts: []string{"day=1/b", "day=2/b"}, Quarantine: "b\nb\n"}.
		Publish(t, path)
	Run{Job: "c-1-0", Name: "c", Parts: []string{"day=3/c"}, Quarantine: "c\n"}.Publish(t, path)

	redo := Run{Job: "b-2-0", Name: "b", Parts: []string{"day=4/B"}, Quarantine: "B\n", Redoes: "b-1-0"}.Publish(t, path)
	must(t, errors.Join(original(), redo()))
	WantRows(t, path, "a\nc\nB\n", "day=1/a", "day=3/c", "day=4/B")

	Run{Job: "b-3-0", Name: "b", Redoes: "b-2-0"}.Publish(t, path)
	must(t, redo())
	WantRows(t, path, "a\nc\n", "day=1/a", "day=3/c")

	reformatted := Run{Job: "d-1-0", Name: "d", Parts: []string{"d"}, Quarantine: "d\n", Suffix: ".csv"}
	if err := publish.Stage(reformatted.Job, reformatted.Location(t, path)); err == nil {
		t.Fatal("an ordinary run may append another format")
	}
	reformatted.Rebuilds = true
	reformatted.Publish(t, path)
	WantRows(t, path, "d\n", "d")

	Run{Job: "d-2-0", Name: "d", Parts: []string{"D"}, Suffix: ".csv", Redoes: "d-1-0"}.Publish(t, path)
	WantRows(t, path, "", "D")
}

// testInexactRepair redoes a run after a user has changed its files.
func testInexactRepair(t *testing.T, path string) {
	ctx, loc := t.Context(), at(path, plan.Append)
	Run{Job: "a-1-0", Name: "a", Parts: []string{"a1", "a2"}, Quarantine: "a\n"}.Publish(t, path)
	name := manifestOf(t, path).Parts[1].Name
	removal := plan.Removal{Files: []plan.Written{{Name: name, Rows: 1}}}
	must(t, jobinput.CheckRemoval(ctx, loc, removal))
	dir, err := provider.FolderAt(ctx, path)
	must(t, err)
	wantRefusal := func(why string, parts ...string) {
		t.Helper()
		commit := Run{Job: "a-2-0", Name: "a", Parts: []string{"A"}, Redoes: "a-1-0"}.Stage(t, path)
		for _, err := range []error{jobinput.CheckRemoval(ctx, loc, removal), commit()} {
			if wantError(t, err, manifest.ErrConflict); !strings.Contains(fmt.Sprint(err), name+" "+why) {
				t.Errorf("the error is %v, want that %s %s", err, name, why)
			}
		}
		must(t, publish.Revoke("a-2-0", loc))
		want(t, path, parts...)
	}
	must(t, dir.Put(ctx, name, []byte("edited")))
	wantRefusal("was changed", "a1", "edited")
	must(t, dir.Delete(ctx, name))
	wantRefusal("was deleted", "a1")
	Run{Job: "b-1-0", Name: "b", Parts: []string{"b"}, Quarantine: "b\n"}.Publish(t, path)
	wantRefusal("is no longer", "a1", "b")
	must(t, jobinput.CheckRemoval(ctx, loc, plan.Removal{Files: []plan.Written{{Name: name}}}))

	must(t, dir.Put(ctx, manifest.QuarantineName, []byte("a\nx\n")))
	Run{Job: "b-2-0", Name: "b", Parts: []string{"b2"}, Redoes: "b-1-0"}.Publish(t, path)
	WantRows(t, path, "a\nx\n", "a1", "b2")

	must(t, dir.Delete(ctx, manifestOf(t, path).Parts[0].Name))
	must(t, dir.Put(ctx, "theirs.txt", []byte("theirs")))
	Run{Job: "c-1-0", Name: "c", Parts: []string{"c"}, Rebuilds: true}.Publish(t, path)
	want(t, path, "c", "theirs")
}

// Recovery is what follows a commit that has crashed.
type Recovery string

// Recoveries are all of them.
var Recoveries = []Recovery{repeated, revoked, takenOver}

const (
	repeated  Recovery = "repeated"
	revoked   Recovery = "revoked"
	takenOver Recovery = "taken over"
)

// CrashRepair checks that a redo is atomic. crash calls its commit in a process that may die. others are the lines that
// another run has quarantined.
func CrashRepair(t *testing.T, path, others string, then Recovery, crash func(commit func() error) error) {
	t.Helper()
	Run{Job: "a-1-0", Name: "a", Parts: []string{"day=1/a", "day=2/a"}, Quarantine: "a\n"}.Publish(t, path)
	Run{Job: "b-1-0", Name: "b", Parts: []string{"day=2/b"}, Quarantine: others}.Publish(t, path)
	before, after := []string{"day=1/a", "day=2/a", "day=2/b"}, []string{"day=2/b", "day=3/A"}
	commit := Run{Job: "a-2-0", Name: "a", Parts: []string{"day=3/A"}, Redoes: "a-1-0"}.Stage(t, path)

	err := crash(commit)
	found := slices.Sorted(slices.Values(read(t, path)))
	published, says := slices.Equal(found, after), err == nil || errors.Is(err, publish.ErrPublished)
	if !published && !slices.Equal(found, before) || published != says && !errors.Is(err, publish.ErrMaybePublished) {
		t.Errorf("the output has %q after the error %v", found, err)
	}
	if err == nil || errors.Is(err, publish.ErrLeftovers) {
		WantRows(t, path, others, after...)
	}
	switch then {
	case repeated:
		must(t, commit())
	case revoked:
		must(t, publish.Revoke("a-2-0", at(path, plan.Append)))
	case takenOver:
		wantTakeOver(t, at(path, plan.Append), true)
	}
	if published || then == repeated {
		WantRows(t, path, others, after...)
	} else {
		WantRows(t, path, "a\n"+others, before...)
	}
}
