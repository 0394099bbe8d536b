package executor

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"

	"fletch/internal/base/plan"
)

// explainMissingParent adds the likely cause if this worker lacks a directory above an output, and may not create it.
func explainMissingParent(g *plan.Graph, err error) error {
	failed, ok := errors.AsType[*fs.PathError](err)
	forbidden := errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS)
	if !ok || failed.Op != "mkdir" || !forbidden {
		return err
	}
	isBelow := func(n plan.Node) bool { return n.Sink != nil && strings.HasPrefix(n.Sink.Path, failed.Path+"/") }
	if !slices.ContainsFunc(g.Nodes, isBelow) {
		return err
	}
	return fmt.Errorf("%w; the worker has no %s, which may exist only on the machine that submitted the job: "+
		"write to an object store, or to a file system that all workers mount under the same path", err, failed.Path)
}
