package steps

import (
	"cmp"
	"errors"
	"io/fs"
	"syscall"
	"testing"

	"fletch/fault"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

func TestFilesAfterATryInDoubt(t *testing.T) {
	broken, refusal := errors.New("broken"), fault.Permanentf("refused")
	unreadable := &plan.RunSpec{Progress: &plan.Progress{State: "?"}}
	for name, test := range map[string]struct {
		process string
		run     *plan.RunSpec
		err     error
		want    outcome.Published
	}{
		"one process":             {process: "this", err: broken, want: outcome.No},
		"a cluster":               {err: broken, want: outcome.Maybe},
		"one worker refuses":      {err: fault.OfMachine(refusal), want: outcome.Maybe},
		"all workers refuse":      {err: refusal, want: outcome.Maybe},
		"nothing is staged":       {err: publish.ErrNotStaged, want: outcome.No},
		"the run can't be opened": {run: unreadable, want: outcome.Maybe},
	} {
		g := &plan.Graph{Nodes: []plan.Node{{Kind: plan.Sink, Sink: &plan.Location{Path: "a"}}}}
		g.Run = cmp.Or(test.run, &plan.RunSpec{})
		job := &Job{ID: "job-1", Graph: g, Process: test.process}
		job.Files = func(string, *plan.Node) Sink { return commits{commit: func() error { return test.err }} }
		got := job.Commit(t.Context(), nil, nil, outcome.Tries{MayHaveCommitted: true})
		if got.Published != test.want || errors.Is(got.Err, publish.ErrMaybePublished) != (test.want == outcome.Maybe) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// failingStat is a file system whose Stat fails.
type failingStat struct {
	vfs.FS
	err error
}

func (f failingStat) Stat(string) (fs.FileInfo, error) { return nil, f.err }

func TestHiddenPathsThatCannotBeChecked(t *testing.T) {
	s := Shared{Location: plan.Location{Path: "/out", Mode: plan.Append}, Hidden: []string{"/out/keys"}}
	for cause, want := range map[error]error{syscall.EIO: syscall.EIO, syscall.ENOENT: nil, syscall.EACCES: nil} {
		restore := vfs.Use(failingStat{err: cause})
		if err := s.checkHidden(); !errors.Is(err, want) {
			t.Errorf("after %q, the check returns %v", cause, err)
		}
		restore()
	}
}
