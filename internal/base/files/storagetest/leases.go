package storagetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// Leases of the first term expire unless they are renewed at once, and those of the second never.
const (
	brief    = time.Millisecond
	enduring = time.Hour
)

func leased(path string, term time.Duration) plan.Location {
	loc := at(path, plan.Append)
	loc.Lease = term
	return loc
}

// begin stages a job's name as its only part, on a cluster or in this process.
func begin(t *testing.T, job string, loc plan.Location, shared bool) (publish.Output, []plan.Part) {
	t.Helper()
	if !shared {
		o, err := publish.NewOutput(job, loc)
		must(t, err)
		return o, commit(t, o, job, job)
	}
	executor := stage(t, job, loc)
	return adopt(t, job, loc), commit(t, executor, job, job)
}

// stage begins a job of a cluster, and returns the output of one of its executors.
func stage(t *testing.T, job string, loc plan.Location) publish.Output {
	t.Helper()
	must(t, publish.Stage(job, loc))
	executor, err := publish.JoinOutput(job, loc)
	must(t, err)
	return executor
}

func adopt(t *testing.T, job string, loc plan.Location) publish.Output {
	t.Helper()
	o, err := publish.AdoptOutput(job, loc)
	must(t, err)
	return o
}

func wantTakeOver(t *testing.T, loc plan.Location, want bool) {
	t.Helper()
	if free, err := publish.TakeOver(t.Context(), loc); free != want || err != nil {
		t.Fatalf("after a takeover, the output is free: %t, %v", free, err)
	}
}

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) || errors.Is(err, publish.ErrPublished) {
		t.Errorf("the error is %v, want %v", err, want)
	}
}

// wantReserved checks the advice that another job gets.
func wantReserved(t *testing.T, loc plan.Location, says string) {
	t.Helper()
	err := publish.Stage("other-1-0", loc)
	if !errors.As(err, new(*leases.ReservedError)) || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "abandon") != strings.Contains(says, "abandon") {
		t.Errorf("another job begins with %v, want %q", err, says)
	}
}

func wantReservations(t *testing.T, loc plan.Location, want ...string) {
	t.Helper()
	if ids, err := publish.Reservations(t.Context(), loc); !slices.Equal(ids, want) || err != nil {
		t.Errorf("the reservations that never expire are %q, want %q: %v", ids, want, err)
	}
}

func testTakeOver(t *testing.T, path string) {
	loc := leased(path, brief)
	wantTakeOver(t, loc, true)
	old, _ := begin(t, "old-1-0", at(path, plan.Append), true)
	wantTakeOver(t, loc, false)
	wantReserved(t, loc, "fletch runs abandon")
	wantReservations(t, loc, "old-1-0")
	must(t, old.Abort())

	stale, parts := begin(t, "stale-1-0", loc, true)
	must(t, stale.(leases.Leased).Renew(t.Context()))
	wantReserved(t, loc, "wait until it ends")
	wantTakeOver(t, loc, true)
	must(t, stale.(leases.Leased).Renew(t.Context()))
	wantError(t, stale.(leases.Leased).Keep(true), publish.ErrNotStaged)
	wantError(t, stale.Publish(parts), publish.ErrNotStaged)

	live, parts := begin(t, "live-1-0", leased(path, enduring), true)
	watching, stop := context.WithCancel(t.Context())
	go func() {
		defer stop()
		if free, err := publish.TakeOver(watching, loc); free || err != nil {
			t.Errorf("a lease that is renewed is taken over: %t, %v", free, err)
		}
	}()
	for tick := time.Tick(20 * time.Millisecond); watching.Err() == nil; <-tick {
		if err := live.(leases.Leased).Renew(t.Context()); err != nil {
			t.Error(err)
		}
	}
	must(t, live.Publish(parts))
	want(t, path, "live-1-0")
}

func testKeep(t *testing.T, path string) {
	loc := leased(path, brief)
	var texts []string
	for i, shared := range []bool{false, true, false} {
		job := fmt.Sprintf("words-%d-0", i)
		o, parts := begin(t, job, loc, shared)
		must(t, o.(leases.Leased).Keep(true))
		must(t, adopt(t, job, loc).(leases.Leased).Keep(true))
		publish.SweepOutput(path)
		if shared {
			wantTakeOver(t, loc, false)
			wantReserved(t, loc, "repeat its command, or give it up with fletch runs abandon")
		}
		must(t, adopt(t, job, loc).Publish(parts))
		must(t, o.Publish(parts))
		texts = append(texts, job)
		want(t, path, texts...)
	}
}

// testKeepUnpinned commits what is kept from another process, and then takes over from a job that has not pinned it.
func testKeepUnpinned(t *testing.T, path string) {
	loc := leased(path, brief)
	o, parts := begin(t, "words-1-0", loc, false)
	must(t, o.(leases.Leased).Keep(false))
	must(t, adopt(t, "words-1-0", loc).Publish(parts))
	must(t, o.Publish(parts))

	o, parts = begin(t, "words-2-0", loc, true)
	must(t, o.(leases.Leased).Keep(false))
	wantReserved(t, loc, "choose another output")
	wantTakeOver(t, loc, true)
	wantError(t, o.(leases.Leased).Keep(false), publish.ErrNotStaged)
	wantError(t, o.Publish(parts), publish.ErrNotStaged)
	want(t, path, "words-1-0")
}

func testRevoke(t *testing.T, path string) {
	loc := leased(path, enduring)
	must(t, publish.Revoke("never-1-0", loc))
	if published, err := publish.PublishedBy(t.Context(), path, "never-1-0"); published || err != nil {
		t.Errorf("a missing output is published: %t, %v", published, err)
	}
	for round := range 2 { // for a new output, and then for an existing one
		for kind := range 4 {
			job := fmt.Sprintf("words-%d%d-0", round, kind)
			o, parts := begin(t, job, loc, kind&1 > 0)
			wantReservations(t, loc)
			if kind&2 > 0 {
				must(t, o.(leases.Leased).Keep(true))
				wantReservations(t, loc, job)
			}
			must(t, publish.Revoke(job, loc))
			wantReservations(t, loc)
			wantError(t, o.Publish(parts), publish.ErrNotStaged)
			must(t, o.Abort())
		}
		publishTexts(t, fmt.Sprintf("next-%d-0", round), loc, "next")
	}
	must(t, publish.Revoke("next-1-0", loc))
	want(t, path, "next", "next")
}

// testUpdates follows the names of runs and a position through the commits of one output.
func testUpdates(t *testing.T, path string) {
	jobs := 0
	// try commits a job twice.
	try := func(mode plan.Mode, u plan.Update, texts ...string) (job string, err error) {
		t.Helper()
		jobs++
		job, loc := fmt.Sprintf("words-%d-0", jobs), at(path, mode)
		u.Commit, loc.Update = job, &u
		o, err := publish.NewOutput(job, loc)
		must(t, err)
		parts := commit(t, o, job, texts...)
		if err = o.Publish(parts); err == nil {
			must(t, adopt(t, job, loc).Publish(parts))
		}
		must(t, o.Abort())
		return job, err
	}
	succeeds := func(job string, err error) string { t.Helper(); must(t, err); return job }
	repeats := func(mode plan.Mode, run string) {
		t.Helper()
		_, err := try(mode, plan.Update{Run: run}, "again")
		wantError(t, err, manifest.ErrDuplicate)
	}
	move := func(from, to string) plan.Update {
		return plan.Update{Positions: []plan.Advance{{Source: "log", From: from, To: to}}}
	}

	first := succeeds(try(plan.Create, plan.Update{Run: "monday"}, "one"))
	succeeds(try(plan.Append, move("", "1"), "two"))
	publishTexts(t, "words-2plain-0", at(path, plan.Append), "three")
	empty := succeeds(try(plan.Append, move("1", "2")))
	if _, err := try(plan.Append, move("1", "3"), "stale"); err == nil || !strings.Contains(err.Error(), "published nothing") {
		t.Errorf("a job that has read from an earlier position: %v", err)
	}
	repeats(plan.Append, "monday")
	want(t, path, "one", "two", "three")

	publishTexts(t, "words-5plain-0", at(path, plan.Replace), "four")
	repeats(plan.Replace, "monday")
	succeeds(try(plan.Append, move("", "1"), "five"))
	want(t, path, "four", "five")
	for _, job := range []string{first, empty} {
		if published, err := publish.PublishedBy(t.Context(), path, job); !published || err != nil {
			t.Errorf("job %s is published: %t, %v", job, published, err)
		}
	}

	u := plan.Update{Run: "tuesday"}
	for i := range 999 {
		u.Supersedes = append(u.Supersedes, fmt.Sprint("run ", i))
	}
	succeeds(try(plan.Replace, u))
	want(t, path)
	repeats(plan.Replace, "run 0")
	repeats(plan.Replace, "monday") // only its hash is left
	want(t, path)
}
