package local_test

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/format/sink"
	option "fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/local"
)

// racedBucket has the output of the job upstream.
var racedBucket = new(objecttest.Memory)

func init() {
	object.Register("raced", func(context.Context, string, url.Values) (object.Client, error) { return racedBucket, nil })
}

// TestRedoDuringRedoUpstream replaces the input of a redo before each of its requests. The redo may fail, but must not
// take its input for lost.
func TestRedoDuringRedoUpstream(t *testing.T) {
	for _, incremental := range []bool{true, false} {
		for _, adopt := range []bool{true, false} {
			t.Run(fmt.Sprintf("incremental=%v,adopt=%v", incremental, adopt), func(t *testing.T) {
				request := int64(1)
				for raceRedos(t, incremental, adopt, request) {
					request++
				}
				if request == 1 {
					t.Error("the redo has made no request")
				}
			})
		}
	}
}

// raceRedos reports whether the redo downstream has made so many requests.
func raceRedos(t *testing.T, incremental, adopt bool, request int64) bool {
	in, middle, out := t.TempDir(), "raced://bucket"+t.TempDir(), t.TempDir()+"/out"
	write(t, in+"/a.txt", "a\n")
	run := func(name, from, to string, config local.Config) error {
		job := engine.NewJob(name)
		var options []textio.Option
		if incremental || from == in {
			options = append(options, option.OnlyNewFiles())
		}
		textio.WriteWith(textio.ReadWith(job, from, options...), to, sink.Append())
		config.RunID, config.Parallelism = "monday", 1
		_, err := local.Run(t.Context(), job, config)
		return err
	}
	redoUpstream := func() error { return run("upstream", in, middle, local.Config{Redo: true}) }
	if err := errors.Join(
		run("upstream", in, middle, local.Config{}),
		run("downstream", middle, out, local.Config{}),
		redoUpstream(), // so that the redo downstream has to look for the parts that have replaced its input
	); err != nil {
		t.Fatal(err)
	}

	var requests atomic.Int64
	racedBucket.Fail = func(string, string) error {
		if requests.Add(1) == request {
			if err := redoUpstream(); err != nil {
				t.Error(err)
			}
		}
		return nil
	}
	err := run("downstream", middle, out, local.Config{Redo: true, Adopt: adopt})
	racedBucket.Fail = nil
	if got := textBelow(t, out); got != "a\n" || strings.Contains(fmt.Sprint(err), "--adopt") {
		t.Errorf("at request %d, the redo leaves %q, with the error %v", request, got, err)
	}
	return requests.Load() >= request
}
