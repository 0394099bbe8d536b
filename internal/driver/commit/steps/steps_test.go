package steps

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// commits is a sink whose Commit calls a function.
type commits struct {
	Sink
	commit func() error
}

func (c commits) Commit(context.Context, []plan.Part, []plan.Part) error { return c.commit() }

func TestCommitSaysWhatIsPublished(t *testing.T) {
	broken, published, leftovers, maybe := errors.New("broken"), publish.ErrPublished, publish.ErrLeftovers, publish.ErrMaybePublished
	for _, test := range []struct {
		errs   []error // of the outputs a, b and c that are tried
		begins string
		is     []error
	}{
		{[]error{broken}, "Write: broken", nil},
		{[]error{maybe}, "a, b, c may be published", []error{maybe}},
		{[]error{nil, broken}, "the job's result is published in a, but not in b, c", []error{published}},
		{[]error{leftovers, nil, broken}, "the job's result is published in a, b, but not in c", []error{published}},
		{[]error{nil, maybe}, "the job's result is published in a, and may be published in b, c", []error{published, maybe}},
		{[]error{published, leftovers, nil}, "the job's result is published in a, b, c: ", []error{published}},
		{[]error{leftovers, nil, nil}, "Write: is published, but its temporary files", []error{published, leftovers}},
	} {
		tried := 0
		job := &Job{ID: "job-1", Graph: &plan.Graph{Run: &plan.RunSpec{}}, Files: func(_ string, n *plan.Node) Sink {
			return commits{commit: func() error { tried++; return test.errs[n.ID] }}
		}}
		for i, path := range []string{"a", "b", "c"} {
			job.Graph.Nodes = append(job.Graph.Nodes, plan.Node{ID: i, Kind: plan.Sink, Op: "Write", Sink: &plan.Location{Path: path}})
		}
		err := job.Commit(t.Context(), nil, nil, outcome.Tries{}).Err
		if err == nil || !strings.HasPrefix(err.Error(), test.begins) || tried != len(test.errs) {
			t.Errorf("%v: tried %d outputs: %v", test.errs, tried, err)
		}
		for _, mark := range []error{published, leftovers, maybe} {
			if errors.Is(err, mark) != slices.Contains(test.is, mark) {
				t.Errorf("%v: wraps %q: %t", test.errs, mark, errors.Is(err, mark))
			}
		}
	}
}

// A job that appends to a directory sees its files in the staging directory. So it may not append to one that has hidden files.
func TestOutputsAvoidHiddenFiles(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(os.Mkdir(dir+"/keys", 0o700), os.WriteFile(dir+"/keys/secret", nil, 0o600), os.Symlink(".", dir+"/link"),
		os.Mkdir(dir+"/counts", 0o700), os.MkdirAll(dir+"/private/counts", 0o700)); err != nil {
		t.Fatal(err)
	}
	for output, refused := range map[string]bool{dir + "/keys": true, dir + "/private/counts": true, "file://" + dir + "/link/keys": true, dir + "/counts": false} {
		s := Shared{ID: "job-1", Location: plan.Location{Path: output, Mode: plan.Append}, Hidden: []string{dir + "/keys/secret", dir + "/private"}}
		for _, err := range []error{s.Begin(t.Context()), s.Commit(t.Context(), nil, nil)} {
			if strings.Contains(fmt.Sprint(err), "Fletch hides") != refused {
				t.Errorf("%s: %v", output, err)
			}
		}
	}
}
