package object_test

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// TestQuarantine puts the records of several attempts together, also after those that are there.
func TestQuarantine(t *testing.T) {
	b := newBucket()
	var want string
	for i, mode := range []plan.Mode{plan.Create, plan.Append, plan.Replace, plan.Append} {
		job := fmt.Sprintf("words-%d-0", i)
		parts, err := commit(b, job, mode, []string{"text"}, once)
		if err != nil {
			t.Fatal(err)
		}
		o, err := publish.JoinOutput(job, b.location(mode))
		if err != nil {
			t.Fatal(err)
		}
		if mode == plan.Replace {
			want = ""
		}
		var quarantine []plan.Part
		for task, text := range []string{strings.Repeat("a line\n", 10), fmt.Sprintln("the last of", job)} {
			p, err := write(o, attempt(job, task, 1)+"-quarantine", task, text)
			if err != nil {
				t.Fatal(err)
			}
			quarantine = append(quarantine, p)
			want += text
		}
		adopted, err := publish.AdoptOutput(job, b.location(mode))
		if err = errors.Join(err, adopted.Publish(parts, quarantine...), adopted.Publish(parts, quarantine...)); err != nil {
			t.Fatal(err)
		}
		text, _ := b.text(t, "dir/out/_quarantine.jsonl")
		manifest, _ := b.text(t, "dir/out/_SUCCESS")
		if text != want || !strings.Contains(manifest, fmt.Sprintf(`"bytes": %d,`, len(want))) {
			t.Errorf("%s: the quarantine is %q, want %q; the manifest is %s", job, text, want, manifest)
		}
	}
}

// TestDirectories publishes what publish.DirectoryParts writes.
func TestDirectories(t *testing.T) {
	b := newBucket()
	loc := b.location(plan.Create)
	loc.By = []string{"country"}
	if err := publish.Stage(job, loc); err != nil {
		t.Fatal(err)
	}
	joined, err := publish.JoinOutput(job, loc)
	if err != nil {
		t.Fatal(err)
	}
	d := publish.NewDirectoryParts(joined, attempt(job, 0, 1), 0)
	directories := []string{"country=DE", "country=FR", "country=FR", "."}
	for _, directory := range directories {
		w, err := d.Create(directory)
		if err != nil {
			t.Fatal(err)
		}
		if _, err = w.Write([]byte(directory)); err != nil {
			t.Fatal(err)
		}
		if err := d.Add(directory, w); err != nil {
			t.Fatal(err)
		}
	}
	p, err := d.Commit()
	if err != nil {
		t.Fatal(err)
	}
	none, err := publish.NewDirectoryParts(joined, attempt(job, 1, 1), 1).Commit()
	if err != nil {
		t.Fatal(err)
	}
	parts := []plan.Part{p, none}
	adopted, err := publish.AdoptOutput(job, loc)
	if err = errors.Join(err, adopted.Publish(parts), adopted.Publish(parts)); err != nil {
		t.Fatal(err)
	}
	want := []string{"dir/out/_SUCCESS"}
	for i, directory := range directories {
		want = append(want, "dir/out/"+path.Join(directory, fmt.Sprintf("part-00000-%05d-%s.txt", i, attempt(job, 0, 1))))
	}
	slices.Sort(want)
	if got, all := b.published(t), b.keys(t); !slices.Equal(got, directories) || !slices.Equal(all, want) {
		t.Errorf("published %q; there is %q, want %q", got, all, want)
	}
}

// TestWrongParts publishes parts that are not what was committed.
func TestWrongParts(t *testing.T) {
	b := newBucket()
	parts, err := commit(b, job, plan.Create, []string{"one"}, once)
	if err != nil {
		t.Fatal(err)
	}
	o, err := publish.AdoptOutput(job, b.location(plan.Create))
	if err != nil {
		t.Fatal(err)
	}
	faulttest.Want(t, o.Publish(nil), fault.Permanent, "no parts")
	faulttest.Want(t, o.Publish([]plan.Part{parts[0], parts[0]}), fault.Permanent, "named twice")
	longer := parts[0]
	longer.Bytes++
	faulttest.Want(t, o.Publish([]plan.Part{longer}), fault.Permanent, "has 3 bytes, but 4 were committed")
	damaged := parts[0]
	damaged.CRC32C++
	faulttest.Want(t, o.Publish([]plan.Part{damaged}), fault.Permanent, "checksum")
	missing := parts[0]
	missing.Name = "other.00000"
	if err := o.Publish([]plan.Part{missing}); err == nil || !strings.Contains(err.Error(), "is missing") {
		t.Error(err)
	}
	if got := b.published(t); got != nil {
		t.Errorf("published %q", got)
	}
}

// TestLostUpload removes the upload of a committed part, as a rule of the bucket may do. Nothing brings it back, so the job must not wait.
func TestLostUpload(t *testing.T) {
	b := newBucket()
	parts, err := commit(b, job, plan.Create, []string{large}, once)
	must(t, err)
	uploads, err := b.Memory.Unfinished(t.Context(), "")
	must(t, err)
	for _, u := range uploads {
		must(t, b.Abandon(t.Context(), u.Key, u.ID))
	}
	o, err := publish.AdoptOutput(job, b.location(plan.Create))
	must(t, err)
	faulttest.Want(t, o.Publish(parts), fault.Permanent, "its upload was removed", "run the job again")
}

// TestLongNames writes parts whose keys are too long, before they are published.
func TestLongNames(t *testing.T) {
	b := newBucket()
	o, err := publish.JoinOutput(job, plan.Location{Path: "bucket://" + b.name + "/" + strings.Repeat("a/", 500), Suffix: ".txt"})
	must(t, err)
	_, err = o.Create(attempt(job, 0, 1), 0)
	faulttest.Want(t, err, fault.Permanent, "longer than the 1024 bytes")
}
