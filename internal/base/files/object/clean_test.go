package object_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// TestNestedStays lets another output appear below one that is being replaced. It stays when the job removes what it has replaced.
func TestNestedStays(t *testing.T) {
	b := newBucket()
	if err := run(b, "words-old-0", plan.Create, []string{"old"}, once); err != nil {
		t.Fatal(err)
	}
	parts, err := commit(b, job, plan.Replace, []string{"new"}, once)
	if err != nil {
		t.Fatal(err)
	}
	const theirs = "dir/out/nested/part-00000.csv"
	b.Fail = func(method, key string) error {
		if method != "Put" || key != "dir/out/_SUCCESS" {
			return nil
		}
		_, err := b.Memory.Put(t.Context(), theirs, nil, object.Condition{})
		return err
	}
	o, err := publish.AdoptOutput(job, b.location(plan.Replace))
	if err = errors.Join(err, o.Publish(parts)); err != nil {
		t.Fatal(err)
	}
	if got, all := b.published(t), b.keys(t); !slices.Equal(got, []string{"new"}) || !slices.Contains(all, theirs) || len(all) != 3 {
		t.Errorf("published %q; there is %q", got, all)
	}
}

// TestLateAbort lets a master abort a job that has ended, while another job writes the same output.
func TestLateAbort(t *testing.T) {
	b := newBucket()
	loc := b.location(plan.Create)
	late, err := publish.AdoptOutput("words-old-0", loc)
	if err != nil {
		t.Fatal(err)
	}
	parts, err := commit(b, job, plan.Create, []string{"one", large}, once)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.Begin(t.Context(), "dir/out/_quarantine.jsonl"); err != nil {
		t.Fatal(err)
	}
	before := b.keys(t)
	if err := late.Abort(); err != nil || !slices.Equal(b.keys(t), before) {
		t.Errorf("there was %q, and now %q: %v", before, b.keys(t), err)
	}
	o, err := publish.AdoptOutput(job, loc)
	if err = errors.Join(err, o.Publish(parts)); err != nil || !slices.Equal(b.published(t), []string{"one", large}) {
		t.Errorf("the other job: %v", err)
	}
}

// TestLateAttempt lets an attempt commit its part after another one has won and the job has published its output, or just before the end of that.
func TestLateAttempt(t *testing.T) {
	for _, before := range []bool{false, true} {
		b := newBucket()
		loc := b.location(plan.Create)
		parts, err := commit(b, job, plan.Create, []string{"text"}, once)
		if err != nil {
			t.Fatal(err)
		}
		joined, err := publish.JoinOutput(job, loc)
		if err != nil {
			t.Fatal(err)
		}
		w, err := joined.Create(attempt(job, 0, 7), 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write([]byte("late")); err != nil {
			t.Fatal(err)
		}
		b.Fail = func(method, key string) error {
			if method != "DeleteVersion" || key != reservation || !before {
				return nil
			}
			before = false
			_, err := w.Commit()
			return err
		}
		o, err := publish.AdoptOutput(job, loc)
		if err = errors.Join(err, o.Publish(parts)); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Commit(); err == nil {
			t.Error("the late attempt does not notice it")
		}
		if got, all := b.published(t), b.keys(t); !slices.Equal(got, []string{"text"}) || len(all) != 2 {
			t.Errorf("published %q; there is %q", got, all)
		}
	}
}

// TestStoppedDelete stops a master that is about to remove the reservation of a job which has ended. Meanwhile another master removes it, and
// the next job begins.
func TestStoppedDelete(t *testing.T) {
	b := newBucket()
	adopt := func(job string, mode plan.Mode) publish.Output {
		o, err := publish.AdoptOutput(job, b.location(mode))
		must(t, err)
		return o
	}
	parts, err := commit(b, job, plan.Create, []string{"one"}, once)
	must(t, err)
	var next []plan.Part
	b.Fail = func(method, key string) (err error) {
		if !strings.HasPrefix(method, "Delete") || key != reservation {
			return nil
		}
		b.Fail = nil
		must(t, adopt(job, plan.Create).Publish(parts))
		next, err = commit(b, "next-2e-0", plan.Replace, []string{"next"}, once)
		return err
	}
	must(t, adopt(job, plan.Create).Publish(parts))
	must(t, adopt("next-2e-0", plan.Replace).Publish(next))
	if got, all := b.published(t), b.keys(t); !slices.Equal(got, []string{"next"}) || len(all) != 2 {
		t.Errorf("published %q; there is %q", got, all)
	}
}
