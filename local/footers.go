package local

import (
	"context"
	"slices"
	"strings"
	"sync"

	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// fetchFooters starts to fetch the footer of the first file of each source that is read in blocks from an object store. The store keeps
// them for the tasks, so that a stage that waits for another one does not wait for the footer afterwards. Nothing keeps the footers of files on a
// web server. stop cancels the requests and waits for them.
func fetchFooters(ctx context.Context, stages []plan.Stage, splits map[int][]plan.Split) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var requests sync.WaitGroup
	for node, source := range splits {
		atOnce := slices.ContainsFunc(stages, func(s plan.Stage) bool { return s.Root == node && len(s.Parents) == 0 })
		if atOnce || len(source) == 0 || !plan.IsRemote(&source[0]) {
			continue
		}
		if in := source[0].Files[0]; in.Blocks && in.Size > 0 && !strings.HasPrefix(in.Path, "http") {
			in.Length = 0 // the rest belongs to other readers
			requests.Go(func() {
				if f, err := provider.OpenRange(ctx, in); err == nil {
					f.ReadAt(make([]byte, 1), in.Size-1) //nolint:errcheck // a task that reads the file reports the error
					f.Close()                            //nolint:errcheck // likewise
				}
			})
		}
	}
	return func() {
		cancel()
		requests.Wait()
	}
}
