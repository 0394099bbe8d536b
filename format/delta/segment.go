package delta

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/table"
)

// maxKeptBytes limits the commits that stay in memory between the two passes over a segment.
const maxKeptBytes = 16 << 20

// segment is the part of the log that makes up one version.
type segment struct {
	store      table.Store
	commits    []logFile // those after the checkpoint, the newest first
	checkpoint []logFile // may be nil
}

// header returns the newest protocol and metadata. That takes a pass of its own, because files can't be pruned without the schema.
// known may be nil.
func (s *segment) header(ctx context.Context, known *cache) (h header, err error) {
	visit := func(older *header) error {
		if h = h.over(*older); h.Protocol != nil && h.Metadata != nil {
			return errFound
		}
		return nil
	}
	kept := 0
	err = eachCommit(ctx, s.store, s.commits, func(f logFile) error {
		if kept += len(f.content); kept <= maxKeptBytes {
			s.commits[s.commits[0].version-f.version] = f
		}
		var own header // early writers repeat these actions within a commit, and the last one counts
		if err := readJSON(ctx, s.store, f, func(next *header) error {
			own = next.over(own)
			return nil
		}, "protocol", "metaData"); err != nil {
			return err
		}
		return visit(&own)
	})
	if err == nil && known != nil && s.includes(known.version) {
		err = visit(&known.header) // what no commit has changed is the same in all versions of the segment
	} else if err == nil {
		err = readCheckpoint(ctx, s.store, s.checkpoint, nil, visit)
	}
	switch {
	case errors.Is(err, errFound):
		return h, nil
	case h.Protocol == nil:
		return h, cmp.Or(err, damaged("there is no protocol action"))
	}
	return h, cmp.Or(h.Protocol.check(), err, damaged("there is no metaData action")) // an unknown feature may be the cause
}

// includes reports whether a version is that of the checkpoint, or of one of the commits.
func (s *segment) includes(version int64) bool {
	has := func(f logFile) bool { return f.version == version }
	return slices.ContainsFunc(s.checkpoint, has) || slices.ContainsFunc(s.commits, has)
}

// over returns h, completed by an older header.
func (h header) over(older header) header {
	return header{cmp.Or(h.Protocol, older.Protocol), cmp.Or(h.Metadata, older.Metadata)}
}

// replay visits the files of the version. stats is that of readCheckpoint.
func (s *segment) replay(ctx context.Context, stats arrow.DataType, visit func(*fileAction) error) error {
	seen := newFileSet(s.store)
	add := func(a *fileAction, version int64) error {
		if live, err := seen.add(a, version); err != nil || !live {
			return err
		}
		return visit(a)
	}
	err := eachCommit(ctx, s.store, s.commits, func(f logFile) error {
		return readCommit(ctx, s.store, f, func(a *action) (err error) {
			if a.Remove != nil {
				_, err = seen.remove(a.Remove, f.version)
			}
			if a.Add != nil && err == nil {
				err = add(a.Add, f.version)
			}
			return err
		})
	})
	if err != nil || s.checkpoint == nil {
		return err
	}
	return s.checkpointFiles(ctx, stats, func(a *fileAction) error { return add(a, s.checkpoint[0].version) })
}

// maxSidecars limits the memory for their names.
const maxSidecars = 100_000

func (s *segment) checkpointFiles(ctx context.Context, stats arrow.DataType, visit func(*fileAction) error) error {
	var sidecars []logFile
	var hasProtocol bool
	visitAdd := func(row *checkpointRow) error {
		if row.Add == nil {
			return nil
		}
		return visit(row.Add)
	}
	err := readCheckpoint(ctx, s.store, s.checkpoint, stats, func(row *checkpointRow) error {
		if hasProtocol = hasProtocol || row.Protocol != nil; row.Sidecar == nil {
			return visitAdd(row)
		}
		if len(sidecars) == maxSidecars {
			return damaged("the checkpoint has more than %d sidecars", maxSidecars)
		}
		location, err := locate(s.store.Root+logDir+"_sidecars", row.Sidecar.Path)
		sidecars = append(sidecars, logFile{location: location, size: max(row.Sidecar.SizeInBytes, 0)})
		return err
	})
	if err != nil || !hasProtocol { // all columns are optional, so any Parquet file would pass for an empty checkpoint
		return cmp.Or(err, s.checkpoint[0].explain(damaged("there is no protocol action")))
	}
	return readCheckpoint(ctx, s.store, sidecars, stats, visitAdd)
}
