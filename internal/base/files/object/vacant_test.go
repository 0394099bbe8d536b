package object_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

func TestVacant(t *testing.T) {
	const success = `{"job":"x-1-0","parts":[{"name":"part-00000-x-1_0.0_0_1.1.txt"}]}`
	for _, c := range []struct {
		there                   string // keys
		create, replace, append string // what the error says; empty: none
	}{
		{"", "", "", ""},
		{"dir/out/", "", "", ""},
		{"dir/out-2/x dir/outer", "", "", ""},
		{"dir/out", "is an object", "is an object", "is an object"},
		{"dir/out/part-00000-x-1_0.0_0_1.1.txt dir/out/_SUCCESS", "already exists", "", ""},
		{"dir/out/country=DE/part-0.csv dir/out/_SUCCESS", "already exists", "", ""},
		{"dir/out/notes.md dir/out/_SUCCESS", "already exists", "dir/out/notes.md is not part of an output", ""},
		{"dir/out/part-0.csv", "already exists", "it has no file _SUCCESS", ""},
		{"dir/out/more/part-0.csv dir/out/_SUCCESS", "already exists", "dir/out/more/part-0.csv is not part", "dir/out/more/part-0.csv is not part"},
		{"dir/out/_temporary/x-1-0/x-1_0.0_0_1.1.00000 dir/out/part-00000-x-1_0.0_0_1.1.txt", "", "", ""},
		{"dir/out/_temporary/x-1-0/x-1_0.0_0_1.1.00000 dir/out/part-00000-x-2_0.0_0_1.1.txt", "already exists", "it has no file", ""},
	} {
		b := newBucket()
		for key := range strings.FieldsSeq(c.there) {
			text := ""
			if strings.HasSuffix(key, "_SUCCESS") {
				text = success
			}
			if _, err := b.Put(t.Context(), key, []byte(text), object.Condition{}); err != nil {
				t.Fatal(err)
			}
		}
		for mode, want := range []string{plan.Create: c.create, plan.Replace: c.replace, plan.Append: c.append} {
			err := publish.Vacant(b.location(plan.Mode(mode)))
			if want == "" && err != nil {
				t.Errorf("mode %d, %s: %v", mode, c.there, err)
			} else if want != "" {
				faulttest.Want(t, err, fault.Permanent, "bucket://"+b.name+"/dir/out", want)
			}
		}
	}
	for path, want := range map[string]string{
		"bucket://b": "name a directory in the bucket", "bucket://b/": "name a directory in the bucket", "bucket://": "name a bucket",
		"bucket://user:secret@b/out": "may not contain credentials",
	} {
		buckets.Store("b", newBucket())
		err := publish.Vacant(plan.Location{Path: path})
		faulttest.Want(t, err, fault.Permanent, want)
		if strings.Contains(err.Error(), "secret") {
			t.Error("the error has the credentials")
		}
	}
}

func TestExistingPartitionsAreNamedAsLost(t *testing.T) {
	b := newBucket()
	if _, err := b.Put(t.Context(), "dir/out/day=1/part-0.txt", nil, object.Condition{}); err != nil {
		t.Fatal(err)
	}
	loc := b.location(plan.Create)
	loc.By = []string{"day"}
	err := publish.Vacant(loc)
	faulttest.Want(t, err, fault.Permanent, "--overwrite deletes all partitions", "sink.ReplacePartitions()")
}

// TestAppendOther refuses to add parts that can't be read together with those that are there.
func TestAppendOther(t *testing.T) {
	b := newBucket()
	if err := run(b, job, plan.Create, []string{"text"}, once); err != nil {
		t.Fatal(err)
	}
	loc := b.location(plan.Append)
	loc.Suffix = ".csv"
	faulttest.Want(t, publish.Stage("words-2e-0", loc), fault.Permanent, "parts of the same format")
}

// TestLateManifest lets another program write a manifest just before that of a job.
func TestLateManifest(t *testing.T) {
	for _, mode := range []plan.Mode{plan.Create, plan.Replace, plan.Append} {
		b := newBucket()
		parts, err := commit(b, job, mode, []string{"one"}, once)
		if err != nil {
			t.Fatal(err)
		}
		const theirs = `{"job":"theirs"}`
		written := false
		b.Fail = func(method, key string) error {
			if written || method != "Put" || key != "dir/out/_SUCCESS" {
				return nil
			}
			written = true
			_, err := b.Memory.Put(t.Context(), key, []byte(theirs), object.Condition{})
			return err
		}
		o, err := publish.AdoptOutput(job, b.location(mode))
		if err != nil {
			t.Fatal(err)
		}
		err = o.Publish(parts)
		text, _ := b.text(t, "dir/out/_SUCCESS")
		if mode == plan.Append {
			if got := b.published(t); err != nil || !slices.Equal(got, []string{"one"}) {
				t.Errorf("appended %q: %v", got, err)
			}
			continue
		}
		faulttest.Want(t, err, fault.Permanent, "left as it is")
		if errors.Is(err, manifest.ErrConflict) != (mode == plan.Replace) {
			t.Errorf("mode %d: %v", mode, err)
		}
		if err := o.Abort(); err != nil || text != theirs || len(b.keys(t)) != 1 {
			t.Errorf("mode %d: the manifest is %s; after an abort there is %q: %v", mode, text, b.keys(t), err)
		}
	}
}

// TestAppeared lets something appear while a job runs. The job leaves it as it is, and can publish once it is gone.
func TestAppeared(t *testing.T) {
	b := newBucket()
	parts, err := commit(b, job, plan.Create, []string{"one", "two"}, once)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.Put(t.Context(), "dir/out/theirs", []byte("x"), object.Condition{}); err != nil {
		t.Fatal(err)
	}
	o, err := publish.AdoptOutput(job, b.location(plan.Create))
	if err != nil {
		t.Fatal(err)
	}
	faulttest.Want(t, o.Publish(parts), fault.Permanent, "appeared", "left as it is")
	if all := b.keys(t); slices.ContainsFunc(all, func(key string) bool { return strings.Contains(key, "/part-") }) {
		t.Errorf("there is %q", all)
	}
	if err := errors.Join(b.Delete(t.Context(), "dir/out/theirs"), o.Publish(parts)); err != nil {
		t.Fatal(err)
	}
	if got := b.published(t); !slices.Equal(got, []string{"one", "two"}) {
		t.Errorf("published %q", got)
	}
}
