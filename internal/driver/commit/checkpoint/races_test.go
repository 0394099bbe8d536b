package checkpoint

import (
	"context"
	"iter"
	"strings"
	"sync"
	"testing"

	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// These tests let one run act in the middle of a step of another one, after that has checked that the directory is its own.

const pausingScheme = "pausing"

func init() { provider.Register(pausingScheme, pausing{}) }

// pausing provides local directories that call the hook of a context before each Load, Swap and List.
type pausing struct{ provider.Provider }

type hookKey struct{}

func (pausing) Folder(ctx context.Context, root, _ string) (provider.Folder, error) {
	folder, err := provider.OpenFolder(ctx, strings.TrimPrefix(root, pausingScheme+"://"), "")
	return pausingFolder{folder, ctx.Value(hookKey{}).(func(string))}, err
}

type pausingFolder struct {
	provider.Folder
	before func(method string)
}

func (f pausingFolder) Load(ctx context.Context, name string) ([]byte, error) {
	f.before("Load")
	return f.Folder.Load(ctx, name)
}

func (f pausingFolder) Swap(ctx context.Context, name string, old, next []byte) error {
	f.before("Swap")
	return f.Folder.Swap(ctx, name, old, next)
}

func (f pausingFolder) List(ctx context.Context, prefix string, wanted func(string) bool) iter.Seq2[provider.Info, error] {
	f.before("List")
	return f.Folder.List(ctx, prefix, wanted)
}

// pausedAt returns the context for a step of a run. It calls meanwhile before the step first calls a method of its directory.
func pausedAt(t *testing.T, g *plan.Graph, method string, meanwhile func()) context.Context {
	g.Checkpoints.Dir = pausingScheme + "://" + g.Checkpoints.Dir
	once := sync.OnceFunc(meanwhile)
	return context.WithValue(t.Context(), hookKey{}, func(called string) {
		if called == method {
			once()
		}
	})
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("the error is %v, want %q", err, text)
	}
}

// A begin step stalls just before its record appears, until a later run has begun.
func TestRunDuringBegin(t *testing.T) {
	for resumes, want := range map[bool]string{false: "another run has used", true: "is still using"} {
		dir := t.TempDir()
		if resumes {
			begun(t, dir, "earlier")
		}
		stalled := listed(t, dir, "stalled")
		var later *plan.Graph
		ctx := pausedAt(t, stalled, "Swap", func() { later = begun(t, dir, "later") })
		wantError(t, Begin(ctx, stalled), want)
		wantOwner(t, later, "later")
	}
}

func TestBeginDuringCleanup(t *testing.T) {
	dir := t.TempDir()
	first := begun(t, dir, "first")
	var second *plan.Graph
	must(t, Cleanup(pausedAt(t, first, "List", func() { second = begun(t, dir, "second") }), first, "first", true))
	wantOwner(t, second, "second")
}

// The clean-up stalls just before it removes the record, until a later run has begun.
func TestRunDuringRemovalOfTheRecord(t *testing.T) {
	for _, before := range []string{"Load", "Swap"} {
		dir := t.TempDir()
		first := begun(t, dir, "first")
		must(t, Cleanup(pausedAt(t, first, before, func() { begun(t, dir, "later") }), first, "first", true))
		d, err := Open(t.Context(), &plan.Graph{Checkpoints: &plan.Checkpoints{Dir: strings.TrimPrefix(first.Checkpoints.Dir, pausingScheme+"://")}})
		must(t, err)
		if latest, _, err := d.latestRun(t.Context()); latest != "later" {
			t.Errorf("stalled before %s: the record is that of %q: %v", before, latest, err)
		}
	}
}

// The clean-up of a job that keeps its checkpoints stalls just before it writes the record, until a later run has begun.
func TestRunDuringKeepingCleanup(t *testing.T) {
	for _, before := range []string{"Load", "Swap"} {
		dir := t.TempDir()
		first := listedWith(t, dir, "first", true, keeping)
		must(t, Begin(t.Context(), first))
		var later *plan.Graph
		ctx := pausedAt(t, first, before, func() { later = begun(t, dir, "later") })
		wantError(t, Cleanup(ctx, first, "first", true), "another run has taken over")
		wantOwner(t, later, "later")
	}
}
