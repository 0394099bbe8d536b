package object_test

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

const reservation = "dir/out/_temporary/fletch"

func TestReserved(t *testing.T) {
	b := newBucket()
	loc := b.location(plan.Create)
	for range 2 {
		if err := publish.Stage(job, loc); err != nil {
			t.Fatal(err)
		}
	}
	_, err := publish.NewOutput("other-2e-0", loc)
	faulttest.Want(t, err, fault.Permanent, "job "+job+" of a cluster", loc.Path, "if its cluster no longer exists, give it up")
	if r, ok := errors.AsType[*leases.ReservedError](err); !ok || r.Holder != job || !errors.Is(err, fs.ErrExist) {
		t.Errorf("the error is %#v", err)
	}
	o, err := publish.AdoptOutput(job, loc)
	if err = errors.Join(err, o.Abort()); err != nil {
		t.Fatal(err)
	}
	if _, err = publish.NewOutput(job, loc); err != nil {
		t.Fatal(err)
	}
	faulttest.Want(t, publish.Stage("other-2e-0", loc), fault.Permanent, "process ", "if the process no longer exists, give it up")
}

// TestNoDelete begins a job that may write, but not delete. It leaves nothing that the next job could not remove.
func TestNoDelete(t *testing.T) {
	b := newBucket()
	b.Fail = func(method, _ string) error {
		if strings.HasPrefix(method, "Delete") {
			return errBroken
		}
		return nil
	}
	if err := publish.Stage(job, b.location(plan.Create)); !errors.Is(err, errBroken) || len(b.keys(t)) > 0 {
		t.Errorf("began with %v; there is %q", err, b.keys(t))
	}
}

// TestTakeOver lets a process die at each of its requests. The next job on this machine takes the output over, and removes what was left.
func TestTakeOver(t *testing.T) {
	dead := exec.Command("true")
	if err := dead.Run(); err != nil {
		t.Fatal(err)
	}
	for _, mode := range []plan.Mode{plan.Create, plan.Replace, plan.Append} {
		for before, hit := 0, true; hit && !t.Failed(); before++ {
			b := newBucket()
			var old []string
			if mode != plan.Create {
				old = []string{"old"}
				if err := embedded(b, "words-old-0", plan.Create, old); err != nil {
					t.Fatal(err)
				}
			}
			b.arm(dies, before)
			embedded(b, job, mode, []string{"lost", large})
			hit = b.wasHit()
			b.arm(none, 0)
			b.revive()
			b.bury(t, dead.Process.Pid)
			tombstones := 0
			if text, _ := b.text(t, reservation); strings.Contains(text, `"decided"`) && b.published(t) == nil {
				tombstones = 1 // the first manifest may still land
			}
			if before%2 == 0 {
				publish.SweepOutput(b.location(mode).Path)
				if hit && tombstones == 0 && len(b.published(t)) == 0 && len(b.keys(t)) > 0 {
					t.Errorf("mode %d, request %d: a sweep has left %q", mode, before, b.keys(t))
				}
			}
			done := b.published(t)
			next := mode
			if mode == plan.Create && done != nil {
				next = plan.Replace
			}
			if err := embedded(b, "words-2e-0", next, []string{"new"}); err != nil {
				t.Errorf("mode %d, request %d: %v", mode, before, err)
			}
			want := []string{"new"}
			if mode == plan.Append {
				want = append(done, want...)
			}
			if got := b.published(t); !slices.Equal(got, want) || len(b.keys(t)) != len(want)+1+tombstones {
				t.Errorf("mode %d, request %d: published %.20q, want %.20q; there is %q", mode, before, got, want, b.keys(t))
			}
		}
	}
}

// TestTakeOverAgain lets a process die after it has replaced an output, and the next one while it takes over. The replaced parts go nevertheless.
func TestTakeOverAgain(t *testing.T) {
	dead := exec.Command("true")
	must(t, dead.Run())
	for before, hit := 0, true; hit && !t.Failed(); before++ {
		b := newBucket()
		must(t, embedded(b, "words-old-0", plan.Create, []string{"old"}))
		b.Fail = func(method, key string) error {
			if method == "Put" && key == "dir/out/_SUCCESS" {
				b.mu.Lock()
				defer b.mu.Unlock()
				b.dead = true
			}
			return nil
		}
		embedded(b, job, plan.Replace, []string{"new"})
		b.Fail = nil
		b.revive()
		b.bury(t, dead.Process.Pid)
		b.arm(dies, before)
		publish.NewOutput("words-2e-0", b.location(plan.Append))
		hit = b.wasHit()
		b.arm(none, 0)
		b.revive()
		b.bury(t, dead.Process.Pid)
		publish.SweepOutput(b.location(plan.Append).Path)
		if got, all := b.published(t), b.keys(t); !slices.Equal(got, []string{"new"}) || len(all) != 2 {
			t.Errorf("request %d: published %q; there is %q", before, got, all)
		}
	}
}

// embedded writes and publishes an output as a job in one process does.
func embedded(b *bucket, job string, mode plan.Mode, texts []string) error {
	o, err := publish.NewOutput(job, b.location(mode))
	if err != nil {
		return err
	}
	var parts []plan.Part
	for i, text := range texts {
		p, err := write(o, attempt(job, i, 1), i, text)
		if err != nil {
			return errors.Join(err, o.Abort())
		}
		parts = append(parts, p)
	}
	return errors.Join(o.Publish(parts), o.Abort())
}

// bury lets the reservation name a dead process instead of this one.
func (b *bucket) bury(t *testing.T, pid int) {
	t.Helper()
	text, there := b.text(t, reservation)
	if !there {
		return
	}
	own, changed := `"process":"`+strconv.Itoa(os.Getpid())+" ", `"process":"`+strconv.Itoa(pid)+" "
	if strings.Contains(text, changed) {
		return
	}
	if !strings.Contains(text, own) {
		t.Fatalf("the reservation is %s", text)
	}
	if _, err := b.Memory.Put(t.Context(), reservation, []byte(strings.Replace(text, own, changed, 1)), object.Condition{}); err != nil {
		t.Fatal(err)
	}
}

// TestRights does not begin a job that could write its output, but not end.
func TestRights(t *testing.T) {
	for _, method := range []string{"Unfinished", "DeleteVersion"} {
		b := newBucket()
		denied := errors.New("the right is missing")
		b.Fail = func(called, _ string) error {
			if called == method {
				return denied
			}
			return nil
		}
		if err := publish.Stage(job, b.location(plan.Create)); !errors.Is(err, denied) {
			t.Errorf("without %s: %v", method, err)
		}
		b.Fail = nil
		if left := b.keys(t); len(left) > 0 {
			t.Errorf("without %s: %q is left", method, left)
		}
	}
}

// TestTwoSlashes writes below a name with an empty directory in it, to a store that keeps names as they are.
func TestTwoSlashes(t *testing.T) {
	must(t, publish.Stage(job, plan.Location{Path: "bucket://" + newBucket().name + "/dir//out"}))
}
