package tablesink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"golang.org/x/sync/errgroup"

	"fletch/format/internal/table"
	"fletch/internal/dirstore"
	"fletch/storage"
)

// ownDir has Fletch's own files. The maintenance of Spark and delta-rs skips names that begin with an underscore. The
// files' names have no dots, because table buckets allow only the suffixes of data files.
const ownDir = "/_fletch"

// place has the directories with Fletch's own files in a table.
type place struct {
	store table.Store
	side  dirstore.Folder // see Target.Within; version 1.9 knows only this one
	safe  dirstore.Folder // see Target.SafeWithin; it may be the same
}

func (s *sink) sideDir(store table.Store) string { return store.Root + s.within + ownDir }

func (s *sink) place(ctx context.Context) (p place, err error) {
	if p.store, err = s.format.Store(ctx); err != nil {
		return p, err
	}
	if p.side, err = p.store.Folder(ctx, s.sideDir(p.store)); err != nil {
		return p, err
	}
	p.safe, err = p.store.Folder(ctx, p.store.Root+cmp.Or(s.safeWithin, s.within)+ownDir)
	return p, err
}

// hasCopies reports whether each state's file is in two directories.
func (p place) hasCopies() bool { return p.safe.String() != p.side.String() }

func stateName(id int64) string { return fmt.Sprint("state-", id) }

// readState returns nothing if the file is gone. Users of version 1.9 empty it to reset the state, so the copy
// replaces only a missing file.
func (p place) readState(ctx context.Context, id int64) ([]byte, error) {
	value, err := p.side.Load(ctx, stateName(id))
	if err != nil || len(value) > 0 || !p.hasCopies() {
		return value, err
	}
	emptied, err := p.side.Open(ctx, stateName(id))
	if errors.Is(err, storage.ErrGone) {
		return p.safe.Load(ctx, stateName(id))
	} else if err != nil {
		return nil, err
	}
	return nil, emptied.Close()
}

func (p place) writeState(ctx context.Context, id int64, value []byte) error {
	var writes errgroup.Group
	if p.hasCopies() {
		writes.Go(func() error { return p.putSafe(ctx, stateName(id), value) })
	}
	return cmp.Or(p.side.Put(ctx, stateName(id), value), writes.Wait())
}

func (p place) deleteState(ctx context.Context, id int64) error {
	var removals errgroup.Group
	if p.hasCopies() {
		removals.Go(func() error { return deleteFiles(ctx, p.safe, stateName(id)) })
	}
	return cmp.Or(deleteFiles(ctx, p.side, stateName(id)), removals.Wait())
}

// putSafe makes the directory only if it is missing, because that syncs all its parents. If another process has made
// it, Begin or Format.Open makes it durable before a commit.
func (p place) putSafe(ctx context.Context, name string, content []byte) error {
	if err := p.safe.Put(ctx, name, content); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := p.safe.Make(ctx); err != nil {
		return err
	}
	return p.safe.Put(ctx, name, content)
}

// isFile reports whether a key's value is a plain file, which adds nothing to the table's history. The record of a
// job's runs changes every few seconds, and never together with rows. The pages of a ledger never change. Staging
// records are only read in this way.
func isFile(key string) bool {
	return strings.HasPrefix(key, "runs.") || strings.HasPrefix(key, "job.") || isPage(key)
}

func isPage(key string) bool { return strings.HasPrefix(key, "ledger.") }

func fileName(key string) string { return strings.ReplaceAll(key, ".", "-") }

func (s *sink) loadFile(ctx context.Context, key string) ([]byte, error) {
	p, err := s.place(ctx)
	switch {
	case err != nil:
		return nil, ignore(err, ErrNoTable)
	case isPage(key):
		return p.safe.Load(ctx, fileName(key))
	}
	return s.runFolder(p).Load(ctx, fileName(key))
}

// swapPage needs no condition, because a page's key determines its content.
func (s *sink) swapPage(ctx context.Context, ch change) error {
	p, err := s.place(ctx)
	switch {
	case len(ch.next) == 0 && err == nil:
		return deleteFiles(ctx, p.safe, fileName(ch.key))
	case len(ch.next) == 0:
		return ignore(err, ErrNoTable)
	case errors.Is(err, ErrNoTable):
		p, err = s.createdPlace(ctx)
	}
	if err != nil {
		return err
	}
	return p.putSafe(ctx, fileName(ch.key), ch.next)
}

func (s *sink) swapRunRecord(ctx context.Context, ch change) error {
	find := s.place
	if len(ch.old) == 0 {
		find = s.createdPlace
	}
	p, err := find(ctx)
	if err != nil {
		return err
	}
	return s.runFolder(p).Swap(ctx, fileName(ch.key), ch.old, ch.next)
}

// createdPlace is for writes before Begin, when the table may not exist yet.
func (s *sink) createdPlace(ctx context.Context) (place, error) {
	if _, err := s.open(ctx); err != nil {
		return place{}, err
	}
	return s.place(ctx)
}

func (s *sink) runFolder(p place) dirstore.Folder {
	known, _ := s.runFolders.LoadOrStore(p.store, p.side)
	return known.(dirstore.Folder)
}
