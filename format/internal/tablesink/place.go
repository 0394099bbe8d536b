package tablesink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"golang.org/x/sync/errgroup"

	"fletch/format/internal/table"
	"fletch/internal/base/files/provider"
)

// ownDir has Fletch's own files. The maintenance of Spark and delta-rs skips names that begin with an underscore. The
// files' names have no dots, because table buckets allow only the suffixes of data files.
const ownDir = "/_fletch"

// place has the directories with Fletch's own files in a table.
type place struct {
	store table.Store
	side  provider.Folder // see Target.Within
	safe  shelter
}

func (s *sink) sideDir(store table.Store) string { return store.Root + s.within + ownDir }

func (s *sink) place(ctx context.Context) (p place, err error) {
	if p.store, err = s.format.Store(ctx); err != nil {
		return p, err
	}
	p.safe = shelter{s.shelter, p.store}
	p.side, err = p.store.Folder(ctx, s.sideDir(p.store))
	return p, err
}

func stateName(id int64) string { return fmt.Sprint("state-", id) }

// readState returns nothing if the file is gone. A user may empty it to reset the state, so the copy
// replaces only a missing file.
func (p place) readState(ctx context.Context, id int64) ([]byte, error) {
	value, err := p.side.Load(ctx, stateName(id))
	if err != nil || len(value) > 0 {
		return value, err
	}
	emptied, err := p.side.Open(ctx, stateName(id))
	if errors.Is(err, provider.ErrGone) {
		return p.safe.load(ctx, stateName(id))
	} else if err != nil {
		return nil, err
	}
	return nil, emptied.Close()
}

func (p place) writeState(ctx context.Context, id int64, value []byte) error {
	var writes errgroup.Group
	writes.Go(func() error { return p.side.Put(ctx, stateName(id), value) })
	_, err := p.putSafe(ctx, stateName(id), value)
	return cmp.Or(writes.Wait(), err)
}

// putSafe returns false if the store allows no shelter.
func (p place) putSafe(ctx context.Context, name string, content []byte) (stored bool, _ error) {
	err := p.safe.put(ctx, name, content)
	if !isRefusal(err) {
		return err == nil, err
	}
	slog.Warn("the ledger can't be protected from Trino's maintenance: back up its directory",
		"directory", p.side.String(), "error", err)
	return false, nil
}

// deleteCopies removes a state or a page from both directories.
func (p place) deleteCopies(ctx context.Context, name string) error {
	var removals errgroup.Group
	removals.Go(func() error { return p.safe.remove(ctx, name) })
	return cmp.Or(deleteFiles(ctx, p.side, name), removals.Wait())
}

// readPage returns nothing only if both directories say that the page is missing.
func (p place) readPage(ctx context.Context, name string) ([]byte, error) {
	page, safeErr := p.safe.load(ctx, name)
	if len(page) > 0 {
		return page, safeErr
	}
	page, err := p.side.Load(ctx, name)
	if len(page) > 0 {
		return page, err
	}
	return nil, cmp.Or(safeErr, err)
}

func (p place) writePage(ctx context.Context, name string, page []byte) error {
	if stored, err := p.putSafe(ctx, name, page); stored || err != nil {
		return err
	}
	if err := p.side.Make(); err != nil {
		return err
	}
	return p.side.Put(ctx, name, page)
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
		return nil, table.Ignore(err, ErrNoTable)
	case isPage(key):
		return p.readPage(ctx, fileName(key))
	}
	return s.runFolder(p).Load(ctx, fileName(key))
}

// swapPage needs no condition, because a page's key determines its content.
func (s *sink) swapPage(ctx context.Context, ch change) error {
	p, err := s.place(ctx)
	switch {
	case len(ch.next) == 0 && err == nil:
		return p.deleteCopies(ctx, fileName(ch.key))
	case len(ch.next) == 0:
		return table.Ignore(err, ErrNoTable)
	case errors.Is(err, ErrNoTable):
		p, err = s.createdPlace(ctx)
	}
	if err != nil {
		return err
	}
	return p.writePage(ctx, fileName(ch.key), ch.next)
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
	err := s.checkMode()
	if err == nil && !s.found.Load() {
		_, err = s.open(ctx)
	}
	if err != nil {
		return place{}, err
	}
	return s.place(ctx)
}

func (s *sink) runFolder(p place) provider.Folder {
	known, _ := s.runFolders.LoadOrStore(p.store, p.side)
	return known.(provider.Folder)
}
