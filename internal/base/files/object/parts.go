package object

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"fletch/fault"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// expandLists replaces each list among the parts by its files.
func (o *output) expandLists(ctx context.Context, parts []plan.Part) ([]publish.ListedFile, error) {
	files := make([][]publish.ListedFile, len(parts))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(o.parallel())
	for i, p := range parts {
		g.Go(func() (err error) {
			files[i], err = o.filesOf(ctx, p)
			return err
		})
	}
	err := g.Wait()
	return slices.Concat(files...), err
}

func (o *output) filesOf(ctx context.Context, p plan.Part) ([]publish.ListedFile, error) {
	if !strings.HasSuffix(p.Name, plan.ListMark) {
		return []publish.ListedFile{{Part: p}}, nil
	}
	return publish.ReadList(p, func(name string) ([]byte, string, error) {
		text, _, err := o.read(ctx, o.staged(name))
		return text, o.name.with(o.staged(name)).String(), err
	})
}

// completingBytes bounds the records that are in memory while their parts are completed. Those of small parts hold the content.
const completingBytes = 16 << 20

// completeParts completes the uploads of committed parts, and returns their names.
func (o *output) completeParts(ctx context.Context, records map[string]Object, files []plan.Part) ([]string, error) {
	names, memory := make([]string, len(files)), semaphore.NewWeighted(completingBytes)
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(Parallel)
	for i, p := range files {
		g.Go(func() (err error) {
			size := min(records[p.Name].Size, maxRecord)
			if err := memory.Acquire(ctx, size); err != nil {
				return err
			}
			defer memory.Release(size)
			// A write that another part's failure has cancelled could land after the clean-up.
			names[i], err = o.completePart(context.WithoutCancel(ctx), records[p.Name], p)
			return err
		})
	}
	return names, g.Wait()
}

// completePart completes the upload of a committed part, and returns the part's name.
func (o *output) completePart(ctx context.Context, record Object, p plan.Part) (name string, err error) {
	if record.Key == "" {
		return "", fmt.Errorf("part %s is missing in %s: %w", p.Name, o.name.with(o.staged("")), ErrNotFound)
	}
	if record.Size > maxRecord {
		return "", fault.Permanentf("%s has %d bytes, more than Fletch writes there", o.name.with(record.Key), record.Size)
	}
	text, err := o.text(ctx, record)
	if err != nil {
		return "", err
	}
	var c committed
	if err := json.Unmarshal(text, &c); err != nil || !manifest.Wrote(o.jobID, c.Part) || !fs.ValidPath(c.Part) {
		return "", fault.Permanentf("%s is not the record of a part", o.name.with(record.Key))
	}
	if c.Bytes != p.Bytes {
		return "", fault.Permanentf("part %s has %d bytes, but %d were committed", p.Name, c.Bytes, p.Bytes)
	}
	if c.Upload == "" {
		if err := o.checkSum(p.Name, p, crc32.Checksum(c.Content, localfs.Castagnoli)); err != nil {
			return "", err
		}
	}
	if err := failpoint.Check(failpoint.OutputCompleting); err != nil {
		return "", err
	}
	return c.Part, o.complete(ctx, o.key(c.Part), c, Condition{Absent: true})
}
