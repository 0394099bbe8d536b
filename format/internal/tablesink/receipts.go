package tablesink

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"fletch/format/internal/table"
	"fletch/internal/base/files/provider"
)

const maxRequests = 32 // at once

// readReceipts returns their files. It checks that these still exist, because maintenance takes old ones for orphans.
func (st *staging) readReceipts(ctx context.Context, receipts []string) ([]File, error) {
	lists := make([][]File, len(receipts))
	var sizes map[string]int64
	var unlisted error
	reads, reading := errgroup.WithContext(ctx)
	reads.SetLimit(maxRequests)
	reads.Go(func() error {
		sizes, unlisted = st.sizes(reading, st.DataDir, st.prefix())
		return nil
	})
	for i, name := range receipts {
		reads.Go(func() error {
			if !st.owns(name) {
				return errNotStaged
			}
			text, err := st.side.Load(reading, name)
			if err == nil && json.Unmarshal(text, &lists[i]) != nil {
				return errNotStaged
			}
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	files := slices.Concat(lists...)
	if unlisted != nil { // the store or the credentials may allow no listing
		var err error
		if sizes, err = st.statEach(ctx, files); err != nil {
			return nil, err
		}
	}
	for _, f := range files {
		if size, found := sizes[f.Name]; !found || size != f.Size || len(f.Partition) != len(st.Partitions) {
			return nil, fmt.Errorf("%w: %s is missing or has changed; did the table's maintenance take it for an orphan?", errNotStaged, f.Name)
		}
	}
	return files, nil
}

// statEach returns the sizes of those data files that exist, with one request for each.
func (st *staging) statEach(ctx context.Context, files []File) (map[string]int64, error) {
	dir, err := st.store.Folder(ctx, st.DataDir)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	sizes := map[string]int64{}
	requests, ctx := errgroup.WithContext(ctx)
	requests.SetLimit(maxRequests)
	for _, f := range files {
		if !st.owns(f.Name) {
			continue
		}
		requests.Go(func() error {
			file, err := dir.Open(ctx, f.Name)
			if err != nil {
				return table.Ignore(err, provider.ErrGone)
			}
			mu.Lock()
			sizes[f.Name] = file.Size()
			mu.Unlock()
			return file.Close()
		})
	}
	return sizes, requests.Wait()
}

// owns reports whether a name can be that of one of the job's files.
func (st *staging) owns(name string) bool {
	return strings.HasPrefix(name, st.prefix()) && !strings.Contains(name, "/")
}
