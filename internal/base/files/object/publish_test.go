package object_test

import (
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/local"
)

const quarantineKey = "dir/out/_quarantine.jsonl"

// withQuarantine returns an output whose job has committed one part and some quarantined lines.
func withQuarantine(t *testing.T, b *bucket, job string, mode plan.Mode, shared bool, lines string) (o publish.Output, commit func() error) {
	t.Helper()
	var err error
	if shared {
		must(t, publish.Stage(job, b.location(mode)))
		o, err = publish.AdoptOutput(job, b.location(mode))
	} else {
		o, err = publish.NewOutput(job, b.location(mode))
	}
	must(t, err)
	part, err := write(o, attempt(job, 0, 1), 0, job)
	must(t, err)
	quarantine, err := write(o, attempt(job, 0, 1)+"-quarantine", 0, lines)
	must(t, err)
	return o, func() error { return o.Publish([]plan.Part{part}, quarantine) }
}

// wantQuarantine compares the file, and what the manifest says about it.
func (b *bucket) wantQuarantine(t *testing.T, name, want string) {
	t.Helper()
	text, _ := b.text(t, quarantineKey)
	listed, _ := b.text(t, "dir/out/_SUCCESS")
	q := manifest.Parse([]byte(listed)).Quarantine
	sum := crc32.Checksum([]byte(want), crc32.MakeTable(crc32.Castagnoli))
	if text != want || want != "" && (q == nil || q.Bytes != int64(len(want)) || q.Sum() != sum) {
		t.Errorf("%s: the quarantine is %.30q with %d bytes, want %d; the manifest says %+v", name, text, len(text), len(want), q)
	}
}

// TestErrorsSayWhatIsPublished lets each request of Publish fail, alone or with all later ones. The error says whether the output is published.
// Aborting it later leaves the old output or the new one, with its quarantine.
func TestErrorsSayWhatIsPublished(t *testing.T) {
	for _, mode := range []plan.Mode{plan.Create, plan.Replace, plan.Append} {
		for _, f := range []failure{fails, loses, dies, diesAfter} {
			for _, shared := range []bool{false, true} {
				t.Run(fmt.Sprintf("mode %d, fault %d, shared %t", mode, f, shared), func(t *testing.T) {
					for before := 0; failsToPublish(t, mode, f, shared, before); before++ {
					}
				})
			}
		}
	}
}

// failsToPublish returns false if there were fewer requests.
func failsToPublish(t *testing.T, mode plan.Mode, f failure, shared bool, before int) bool {
	b, old, lines := newBucket(), "", "new\n"
	if shared && f == dies {
		lines = large[:object.InlineBytes+1]
	}
	if mode != plan.Create {
		old = "old\n"
		_, commit := withQuarantine(t, b, "words-old-0", plan.Create, true, old)
		must(t, commit())
	}
	o, commit := withQuarantine(t, b, job, mode, shared, lines)
	b.arm(f, before)
	err := commit()
	hit, name := b.wasHit(), fmt.Sprintf("request %d, error %v", before, err)
	b.arm(none, 0)
	b.revive()
	published, says := slices.Contains(b.published(t), job), err == nil || errors.Is(err, publish.ErrPublished)
	if published != says && !errors.Is(err, publish.ErrMaybePublished) || !shared && before == 0 && errors.Is(err, publish.ErrMaybePublished) {
		t.Errorf("%s: published: %t", name, published)
	}
	want := old
	if published && mode == plan.Append {
		want += lines
	} else if published {
		want = lines
	}
	if err == nil || errors.Is(err, publish.ErrLeftovers) {
		b.wantQuarantine(t, name, want)
		if parts := slices.DeleteFunc(b.keys(t), func(key string) bool { return !strings.HasPrefix(key, "dir/out/part-") }); len(parts) != len(b.published(t)) {
			t.Errorf("%s: the output has %q", name, parts)
		}
	}
	must(t, o.Abort())
	b.wantQuarantine(t, name, want)
	if parts, left := b.published(t), b.keys(t); len(parts) > 0 && len(left) != len(parts)+2 || len(parts) == 0 && len(left) > 0 {
		t.Errorf("%s: there is %q", name, left)
	}
	return hit && !t.Failed()
}

// TestEditedQuarantine appends to an output whose quarantine a user has changed or removed.
func TestEditedQuarantine(t *testing.T) {
	for _, edited := range []string{"", "two\n", "one\ntwo\nthree\n"} {
		b := newBucket()
		_, commit := withQuarantine(t, b, "words-old-0", plan.Create, true, "one\ntwo\n")
		must(t, commit())
		must(t, b.Delete(t.Context(), quarantineKey))
		if edited != "" {
			put(t, b.Memory, quarantineKey, edited)
		}
		_, commit = withQuarantine(t, b, job, plan.Append, true, "new\n")
		must(t, commit())
		b.wantQuarantine(t, edited, edited+"new\n")
	}
}

// TestStaleMasterAndQuarantine stops a master before it writes the quarantine. Meanwhile another one finishes the job, and the next job appends.
func TestStaleMasterAndQuarantine(t *testing.T) {
	for stopsAt, lines := range map[string]string{"Put": "new\n", "Begin": large[:object.InlineBytes+1]} {
		b := newBucket()
		_, commit := withQuarantine(t, b, "words-old-0", plan.Create, true, "old\n")
		must(t, commit())
		_, commit = withQuarantine(t, b, job, plan.Append, true, lines)
		var stopped atomic.Bool
		b.Fail = func(method, key string) error {
			if method != stopsAt || key != quarantineKey || stopped.Swap(true) {
				return nil
			}
			err := commit()
			_, next := withQuarantine(t, b, "words-next-0", plan.Append, true, "next\n")
			return errors.Join(err, next())
		}
		must(t, commit())
		b.wantQuarantine(t, stopsAt, "old\n"+lines+"next\n")
	}
}

// TestJobSaysWhatIsPublished runs a job with two outputs in one process. The store goes down for good at each of its requests.
func TestJobSaysWhatIsPublished(t *testing.T) {
	warned := false
	for before, hit := 0, true; hit; before++ {
		b, job := newBucket(), engine.NewJob("two")
		root := "bucket://" + b.name + "/"
		lines := engine.FromSlice(job, []string{"line"})
		textio.WriteWith(lines, root+"a", sink.Append())
		textio.WriteWith(lines, root+"b", sink.Append())
		armed := false
		b.Fail = func(method, key string) error { // only publishing writes a part under its name
			if method == "Put" && strings.HasPrefix(key, "a/part-") && !armed {
				armed = true
				b.arm(dies, before)
			}
			return nil
		}
		var log strings.Builder
		out, err := local.Run(t.Context(), job, local.Config{Log: slog.New(slog.NewTextHandler(&log, nil))})
		b.Fail, hit = nil, b.wasHit()
		for _, name := range []string{"a", "b"} {
			_, published := b.text(t, name+"/_SUCCESS")
			if err == nil && !published || err != nil && published && !namesAsPublished(err, root+name) {
				t.Errorf("request %d: %s is published: %t, but the error is %v", before, name, published, err)
			}
		}
		if err != nil && strings.Contains(err.Error(), "check whether") && !strings.Contains(err.Error(), "_SUCCESS there contains "+out.ID) {
			t.Errorf("request %d: the advice lacks the job's ID: %v", before, err)
		}
		if err == nil && hit && strings.Contains(log.String(), "temporary files") {
			warned = true
		}
	}
	if !warned {
		t.Error("no job has succeeded although it could not clean up")
	}
}

// namesAsPublished reports whether an error begins by saying that an output is or may be published.
func namesAsPublished(err error, output string) bool {
	states, _, _ := strings.Cut(err.Error(), ": ")
	states, _, _ = strings.Cut(states, "but not in")
	return strings.Contains(states, "published") && strings.Contains(states, output)
}
