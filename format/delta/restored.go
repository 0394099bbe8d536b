package delta

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"

	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

// noVersion precedes the first version of a table.
const noVersion = -1

// lineage sees the versions of a table as a tree. The parent of a version is the one whose rows it starts from: usually
// the one before it, but for a RESTORE its target, and for a table that is recreated without rows, none.
type lineage struct {
	*walker
	key    string
	events *sync.Map // see cache
}

type eventKey struct {
	version int64
	key     string
}

// event is what a commit means for a lineage.
type event struct {
	stores    bool   // it stores a value for the key
	sink      string // tablesink.Commit.Sink
	restores  bool
	target    int64 // of a restore; noVersion if it names a time
	recreates bool  // without rows
	refills   bool  // it recreates the table with rows, which may be copies of the old ones
}

func (h head) Restored(ctx context.Context, key string) (r tablesink.Restored, _ error) {
	l := &lineage{walker: newWalker(h.snapshot), key: key, events: h.events}
	base, branched, err := l.lastRecorded(ctx, h.version)
	if err != nil || !branched {
		return r, err
	}
	if r, err = l.compare(ctx, base, h.version); errors.Is(err, errUntraceable) {
		r.Undone = append(r.Undone, tablesink.UnknownSink)
	}
	return r, table.Ignore(err, errUntraceable)
}

// lastRecorded returns the newest version whose stored value accounts for all restores before it, or else the newest
// that has expired. branched says that a later one restores or recreates the table.
func (l *lineage) lastRecorded(ctx context.Context, head int64) (version int64, branched bool, _ error) {
	for version = head; version > noVersion; version-- {
		e, err := l.event(ctx, version)
		if err != nil || e.stores && (e.sink != tablesink.UnknownSink || e.restores) {
			return version, branched, table.Ignore(err, errUntraceable)
		}
		branched = branched || e.restores || e.recreates || e.refills
	}
	return noVersion, branched, nil
}

// compare walks from the base and the head to their common ancestor. The stored value also counts on all commits after
// the base, which have no entry in the ledger.
func (l *lineage) compare(ctx context.Context, base, head int64) (r tablesink.Restored, _ error) {
	stored := false // a later ancestor of the head stores a value
	for was, is := head, head; was != is || was > base; {
		version := max(was, is)
		e, err := l.event(ctx, version)
		switch {
		case err != nil:
			return r, err
		case !e.stores || e.restores:
		case version != is:
			r.Undone = append(r.Undone, e.sink)
		case version != was:
			r.Revived = append(r.Revived, e.sink)
		}
		if version == is && version > base && e.refills && !stored {
			if err := l.checkCopy(ctx, version); err != nil {
				return r, err
			}
		}
		if version == is {
			stored = stored || e.stores
			is, err = l.parent(ctx, version, e)
		}
		if version > base {
			was--
		} else if version == was {
			was, err = l.parent(ctx, version, e)
		}
		if err != nil {
			return r, err
		}
	}
	return r, nil
}

// checkCopy returns errUntraceable unless a version that refills the table has enough rows to include the old ones.
func (l *lineage) checkCopy(ctx context.Context, version int64) error {
	before, err := l.rows(ctx, version-1)
	if err != nil {
		return err
	}
	after, err := l.rows(ctx, version)
	if err == nil && after < before {
		return errUntraceable
	}
	return err
}

func (l *lineage) event(ctx context.Context, version int64) (event, error) {
	key := eventKey{version, l.key}
	if e, known := l.events.Load(key); known {
		return e.(event), nil
	}
	e, err := l.readEvent(ctx, version)
	if err == nil {
		l.events.Store(key, e)
	}
	return e, err
}

func (l *lineage) readEvent(ctx context.Context, version int64) (e event, _ error) {
	f, err := l.commit(ctx, version)
	if err != nil {
		return e, err
	}
	type line struct {
		Txn        *transaction
		CommitInfo json.RawMessage
	}
	err = readJSON(ctx, l.log.store, f, func(a *line) error {
		if a.CommitInfo != nil {
			e.describe(a.CommitInfo)
		}
		e.stores = e.stores || a.Txn != nil && a.Txn.AppID == appID(l.key)
		return nil
	}, "commitInfo", "txn")
	if err == nil && e.recreates {
		err = readJSON(ctx, l.log.store, f, func(a *action) error {
			e.refills = e.refills || a.Add != nil
			return nil
		})
		e.recreates = !e.refills
	}
	return e, err
}

var recreations = []string{"REPLACE TABLE", "CREATE OR REPLACE TABLE", "CLONE"}

func (e *event) describe(commitInfo []byte) {
	var info struct {
		Operation, FletchSink string
		OperationParameters   struct{ Version json.RawMessage } // a number or a string
	}
	_ = json.Unmarshal(commitInfo, &info) //nolint:errcheck // a writer may put any JSON here
	e.sink, e.restores = info.FletchSink, info.Operation == "RESTORE"
	e.target = numberOr(strings.Trim(string(info.OperationParameters.Version), `"`), noVersion)
	e.recreates = slices.Contains(recreations, strings.TrimSuffix(info.Operation, " AS SELECT"))
}

func (l *lineage) parent(ctx context.Context, version int64, e event) (int64, error) {
	switch {
	case e.recreates:
		return noVersion, nil
	case !e.restores:
		return version - 1, nil
	case noVersion < e.target && e.target < version:
		return e.target, nil
	}
	return l.lastWithSameFiles(ctx, version)
}

// lastWithSameFiles finds the target of a restore that names a time. The time itself is no use: Spark records it
// without its zone, and compares it with the modification times of files, which a copy of the table does not keep.
func (l *lineage) lastWithSameFiles(ctx context.Context, restore int64) (int64, error) {
	changes := fileBalance{}
	for version := restore; version > noVersion; version-- {
		f, err := l.commit(ctx, version)
		if err != nil {
			return 0, err
		}
		err = readJSON(ctx, l.log.store, f, func(a *action) error {
			return errors.Join(changes.count(l.log.store.Root, a.Add, 1), changes.count(l.log.store.Root, a.Remove, -1))
		})
		if err != nil || len(changes) == 0 {
			return version - 1, err
		}
	}
	return 0, errUntraceable
}

// fileBalance has the files that some commits have not added as often as they have removed them.
type fileBalance map[fileVersion]int

type fileVersion struct {
	location    string
	deletedRows int64
}

func (b fileBalance) count(root string, a *fileAction, change int) error {
	if a == nil {
		return nil
	}
	location, err := locate(root, a.Path)
	file := fileVersion{location, orZero(a.DeletionVector).Cardinality}
	if b[file] += change; b[file] == 0 {
		delete(b, file)
	}
	return err
}
