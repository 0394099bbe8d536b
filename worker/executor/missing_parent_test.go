package executor

import (
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"fletch/internal/base/plan"
)

func TestExplainMissingParent(t *testing.T) {
	g := &plan.Graph{Nodes: []plan.Node{{}, {Sink: &plan.Location{Path: "/Users/me/out"}}}}
	for cause, want := range map[fs.PathError]bool{
		{Op: "mkdir", Path: "/Users", Err: syscall.EACCES}:             true,
		{Op: "mkdir", Path: "/Users/me", Err: syscall.EROFS}:           true,
		{Op: "mkdir", Path: "/Users/me", Err: syscall.ENOSPC}:          false,
		{Op: "mkdir", Path: "/Users/me/.staging", Err: syscall.EACCES}: false,
		{Op: "open", Path: "/Users/me", Err: syscall.EACCES}:           false,
	} {
		err := explainMissingParent(g, &cause)
		if strings.Contains(err.Error(), "only on the machine that submitted the job") != want {
			t.Errorf("got %v", err)
		}
	}
}
