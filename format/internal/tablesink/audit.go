package tablesink

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// Restored is the net effect of restores on the commits with a key: see plan.Audit. The newest commit is first.
type Restored struct{ Undone, Revived []string }

// UnknownSink stands for commits whose Commit.Sink is not recorded, or whose fate the table's history does not show.
const UnknownSink = ""

// audited is what the caller of an audit knows.
type audited struct {
	key   string
	value value
	Restored
}

func (s *sink) audit(ctx context.Context, key string) ([]byte, plan.Audit, error) {
	head, v, err := s.latestValue(ctx, key)
	if err != nil {
		return nil, plan.Audit{}, err
	}
	r, err := v.restored(ctx, head, key)
	if err != nil {
		return nil, plan.Audit{}, err
	}
	s.audited.Store(&audited{key, v, r})
	a := plan.Audit{StateLost: v.isLost(), Undone: slices.Clone(r.Undone), Revived: slices.Clone(r.Revived)}
	a.Contents, err = v.contents(ctx, head)
	return v.content, a, err
}

func (v value) contents(ctx context.Context, head Head) (plan.Contents, error) {
	if head == nil {
		return plan.NoRecords, nil
	}
	if some, err := head.HasFiles(ctx); !some {
		return plan.NoRecords, err
	}
	if len(v.content) > 0 || v.isLost() {
		return plan.SomeRecords, nil
	}
	// Up to version 1.10, a job with neither a name nor a position stored no value.
	files, err := head.LiveFiles(ctx)
	if slices.ContainsFunc(files, func(f LiveFile) bool { return strings.HasPrefix(path.Base(f.Location), filePrefix) }) {
		return plan.UnrecordedRecords, err
	}
	return plan.SomeRecords, err
}

// restored skips the search of the history if the table has no value that a restore could have outdated.
func (v value) restored(ctx context.Context, head Head, key string) (Restored, error) {
	if len(v.content) == 0 {
		return Restored{}, nil
	}
	return head.Restored(ctx, key)
}

// checkAudit returns exec.ErrConflict if a restore has outdated the latest audit. The commit would hide that restore
// from all later audits.
func (s *sink) checkAudit(ctx context.Context, head Head, key string, v value) error {
	known := s.audited.Load()
	if known == nil || known.key != key {
		return nil
	}
	now, err := v.restored(ctx, head, key)
	if err != nil || !slices.Equal(now.Undone, known.Undone) || !slices.Equal(now.Revived, known.Revived) {
		return cmp.Or(err, exec.ErrConflict)
	}
	return nil
}

// settleAudit follows a commit, from which later restores count.
func (s *sink) settleAudit(ch change) {
	if known := s.audited.Load(); known != nil && known.key == ch.key && ch.sink != UnknownSink {
		s.audited.CompareAndSwap(known, &audited{key: ch.key})
	}
}
