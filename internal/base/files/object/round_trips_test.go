package object_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// inRow returns how many requests in a row a function sends to a bucket. It must run in a bubble.
func (b *bucket) inRow(f func()) int {
	b.delay = func() time.Duration { return time.Second / 2 }
	defer func() { b.delay = nil }()
	began := time.Now()
	f()
	return int(time.Since(began) / time.Second)
}

// TestOnePartInRow counts from the reservation to its removal. A job also lists its input and reads it, which takes two more round trips.
func TestOnePartInRow(t *testing.T) {
	for mode, want := range map[plan.Mode]int{plan.Create: 11, plan.Replace: 12, plan.Append: 12} {
		synctest.Test(t, func(t *testing.T) {
			b := newBucket()
			if mode != plan.Create {
				must(t, embedded(b, "words-old-0", plan.Create, []string{"old"}))
			}
			if got := b.inRow(func() { must(t, embedded(b, job, mode, []string{"new"})) }); got > want {
				t.Errorf("mode %d: %d requests in a row, want at most %d", mode, got, want)
			}
		})
	}
}

// TestManyPartsInRow publishes as a cluster does, which has to read each part's record.
func TestManyPartsInRow(t *testing.T) {
	for _, test := range []struct {
		parts, want int
		lists       bool
	}{{256, 14, false}, {256, 16, true}, {5000, 66, false}} {
		synctest.Test(t, func(t *testing.T) {
			b := newBucket()
			b.LongPages = true
			must(t, publish.Stage(job, b.location(plan.Create)))
			o := adopt(t, b, plan.Create)
			parts := make([]plan.Part, test.parts)
			for i := range parts {
				var err error
				if test.lists {
					d := publish.NewDirectoryParts(o, attempt(job, i/16, 1), i)
					w, failed := d.Create(".")
					must(t, failed)
					must(t, d.Add(".", w))
					parts[i], err = d.Commit()
				} else {
					w, failed := o.Create(attempt(job, i/16, 1), i)
					must(t, failed)
					parts[i], err = w.Commit()
				}
				must(t, err)
			}
			got := b.inRow(func() { must(t, adopt(t, b, plan.Create).Publish(parts)) })
			if t.Log(test, got); got > test.want || len(b.keys(t)) != test.parts+1 {
				t.Errorf("%+v: %d requests in a row leave %d objects", test, got, len(b.keys(t)))
			}
		})
	}
}

// TestSourcesInRow lists several sources, each with several patterns.
func TestSourcesInRow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, g := newBucket(), new(plan.Graph)
		var stages []plan.Stage
		for id := range 6 {
			in := new(plan.Input)
			for i := range 20 {
				key := fmt.Sprintf("table%d/%d.txt", id, i)
				put(t, b.Memory, key+"/data", "x")
				in.Patterns = append(in.Patterns, "bucket://"+b.name+"/"+key)
			}
			g.Nodes, stages = append(g.Nodes, plan.Node{ID: id, Kind: plan.Source, Source: in}), append(stages, plan.Stage{Root: id})
		}
		got := b.inRow(func() {
			splits, err := jobinput.Splits(t.Context(), g, stages)
			if err != nil || len(splits) != 6 || !strings.HasSuffix(splits[5][0].Files[0].Path, "table5/0.txt/data") {
				t.Errorf("%v, %v", splits, err)
			}
		})
		if got > 2 {
			t.Errorf("%d requests in a row", got)
		}
	})
}

// TestParquetFileInRow looks for tables around a file while it is listed.
func TestParquetFileInRow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBucket()
		put(t, b.Memory, "db/t.parquet", "x")
		find := func() error {
			_, _, err := listing.Find(t.Context(), []string{"bucket://" + b.name + "/db/t.parquet"})
			return err
		}
		if got := b.inRow(func() { must(t, find()) }); got > 1 {
			t.Errorf("%d requests in a row", got)
		}
		put(t, b.Memory, "db/.hoodie/hoodie.properties", "x")
		if err := find(); err == nil || !strings.Contains(err.Error(), "Hudi") {
			t.Errorf("the error is %v, want one about the table", err)
		}
	})
}

// TestLateAttemptOfSoleJob commits a part while its process cleans up, which does not look for late records.
func TestLateAttemptOfSoleJob(t *testing.T) {
	b := newBucket()
	o, err := publish.NewOutput(job, b.location(plan.Create))
	must(t, err)
	part, err := write(o, attempt(job, 0, 1), 0, "text")
	must(t, err)
	var late error
	b.Fail = func(method, key string) error {
		if method == "DeleteVersion" && key == reservation {
			_, late = write(o, attempt(job, 0, 2), 0, "late")
		}
		return nil
	}
	must(t, o.Publish([]plan.Part{part}))
	if late == nil || len(b.keys(t)) != 2 {
		t.Errorf("the late attempt ends with %v; there is %q", late, b.keys(t))
	}
}

// TestPublishedDuringReserve lets another job publish between the reads of Reserve and its write, so the manifest that it has read is outdated.
func TestPublishedDuringReserve(t *testing.T) {
	for _, old := range []bool{false, true} {
		for mode, want := range map[plan.Mode]string{plan.Replace: "other", plan.Append: "other new"} {
			b := newBucket()
			if old {
				must(t, embedded(b, "words-old-0", plan.Create, []string{"old"}))
				want = "old " + want
			}
			var once sync.Mutex
			b.Fail = func(method, key string) error {
				if method == "Put" && key == reservation && once.TryLock() {
					return embedded(b, "words-2e-0", plan.Append, []string{"other"})
				}
				return nil
			}
			err := embedded(b, job, mode, []string{"new"})
			got := b.published(t)
			if strings.Join(got, " ") != want || len(b.keys(t)) != len(got)+1 || (err == nil) != (mode == plan.Append) || errors.Is(err, publish.ErrMaybePublished) {
				t.Errorf("mode %d: published %q, want %q; there is %q; error %v", mode, got, want, b.keys(t), err)
			}
		}
	}
}

// TestOtherFormatDuringReserve appends to an output that was empty when Reserve read it, but has parts of another format by now.
func TestOtherFormatDuringReserve(t *testing.T) {
	b := newBucket()
	var once sync.Mutex
	b.Fail = func(method, key string) error {
		if method == "Put" && key == reservation && once.TryLock() {
			return embedded(b, "words-2e-0", plan.Append, []string{"other"})
		}
		return nil
	}
	csv := b.location(plan.Append)
	csv.Suffix = ".csv"
	o, err := publish.NewOutput(job, csv)
	must(t, err)
	part, err := write(o, attempt(job, 0, 1), 0, "new")
	must(t, err)
	err = o.Publish([]plan.Part{part})
	must(t, o.Abort())
	if !strings.Contains(fmt.Sprint(err), "same format") || errors.Is(err, publish.ErrMaybePublished) || len(b.keys(t)) != 2 {
		t.Errorf("there is %q; error %v", b.keys(t), err)
	}
}

// TestRemovedBeforeManifest removes the parts and the reservation just before the first commit, as a user may do.
func TestRemovedBeforeManifest(t *testing.T) {
	b := newBucket()
	b.Fail = func(method, key string) error {
		if method == "Put" && key == manifestKey {
			return b.Memory.Delete(t.Context(), b.keys(t)...)
		}
		return nil
	}
	if err := embedded(b, job, plan.Create, []string{"new"}); err == nil || len(b.keys(t)) > 0 {
		t.Errorf("there is %q; error %v", b.keys(t), err)
	}
}

// slowWrites is a store that takes an hour for an object or a chunk.
type slowWrites struct{ objecttest.Memory }

func (s *slowWrites) Put(ctx context.Context, _ string, _ []byte, _ object.Condition) (string, error) {
	return "", backoff.Sleep(ctx, time.Hour)
}

func (s *slowWrites) Upload(ctx context.Context, _, _ string, _ int, _ []byte) (string, error) {
	return "", backoff.Sleep(ctx, time.Hour)
}

// TestCancelledCommit ends the context of a part while its record or its chunk is being stored.
func TestCancelledCommit(t *testing.T) {
	for _, text := range []string{"inline", large[:object.InlineBytes+1]} {
		synctest.Test(t, func(t *testing.T) {
			s := new(slowWrites)
			w, err := object.NewOutput(s, job, "token", plan.Location{}, object.InlineBytes, false).Create(attempt(job, 0, 1), 0)
			must(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			w.SetContext(ctx)
			_, err = w.Write([]byte(text))
			must(t, err)
			began := time.Now()
			_, err = w.Commit()
			if left := (&bucket{Memory: &s.Memory}).keys(t); err == nil || time.Since(began) != time.Second || len(left) > 0 {
				t.Errorf("%d bytes: %q is left after %v: %v", len(text), left, time.Since(began), err)
			}
		})
	}
}
