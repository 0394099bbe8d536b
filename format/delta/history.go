package delta

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"fletch/format/internal/tablesink"
)

func (h head) History(ctx context.Context) iter.Seq2[tablesink.Version, error] {
	return func(yield func(tablesink.Version, error) bool) {
		w := newWalker(h.snapshot)
		for version := h.version; version > noVersion; version-- {
			v, err := w.describe(ctx, version)
			if errors.Is(err, errUntraceable) || !yield(v, err) {
				return
			}
		}
	}
}

// describe may return errUntraceable.
func (w *walker) describe(ctx context.Context, version int64) (v tablesink.Version, _ error) {
	f, err := w.commit(ctx, version)
	if err != nil {
		return v, err
	}
	var info commitInfo
	changesData := false
	note := func(list *[]string, a *fileAction) error {
		if a == nil {
			return nil
		}
		location, err := locate(w.log.store.Root, a.Path)
		*list = append(*list, location)
		changesData = changesData || a.changesData()
		return err
	}
	err = readCommit(ctx, w.log.store, f, func(a *action) error {
		if a.CommitInfo != nil {
			info = *a.CommitInfo
		}
		return errors.Join(note(&v.Added, a.Add), note(&v.Removed, a.Remove))
	})
	v.Name = info.name(version)
	v.Job = info.OperationParameters[jobParameter]
	v.Copies = !changesData || info.Operation == "DELETE"
	if info.Operation == "RESTORE" { // earlier versions have written its files
		v.Added = nil
	}
	return v, err
}

// name returns a text such as "version 7 (MERGE)".
func (c *commitInfo) name(version int64) string {
	if c.Operation == "" {
		return fmt.Sprint("version ", version)
	}
	return fmt.Sprintf("version %d (%.50s)", version, c.Operation)
}
