// Package saved stores the results of calls in a directory or an object store, as immutable Arrow files called segments. A Store saves results
// and merges small segments, and a Reader reads them back. It knows keys and batches, not calls. Layout: docs/format/saved.md.
//
// Any number of processes may do all of this at once, without locks. Invariants:
//
//  1. A segment appears atomically, and is durable before Save returns.
//  2. An intact segment is deleted only after its rows are durable in segments of a higher level, or have expired.
//  3. No name is used twice. So a process that deletes what it has merged can't hit a newer segment.
//  4. A segment is verified before any of its rows is used. Damage costs calls, and never gives a wrong result.
//
// So some segment always has a saved row, and rows only move to higher levels. A reader that finishes each level before it lists the next one
// therefore finds the row. A crash can repeat rows, or lose those that Save had not finished, whose calls are then made again.
package saved

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/files/provider"
)

const (
	minSegmentBytes = 256 << 10
	maxSegmentBytes = 8 << 20
	// fanIn is how many small segments of a level are merged. A row is written once for each level that it passes.
	fanIn = 8
)

// Store is one task's access to saved results. One goroutine may use it at a time.
type Store struct {
	cfg    exec.SavedSpec
	folder provider.Folder
	stored *arrow.Schema       // of the segments
	types  uint64              // see typesOf
	small  [topLevel][]segment // that wait to be merged, by level
	expiry time.Time           // results before it are removed; zero keeps all
}

// Open makes the directory, and checks that it is writable and has no results of other types. It merges the small segments that earlier
// tasks have left in the range, and removes the expired ones.
func Open(ctx context.Context, cfg exec.SavedSpec) (*Store, error) {
	for _, part := range []string{cfg.Name, cfg.Version} {
		if part == "" || part[0] == '.' || strings.ContainsAny(part, "/\\\x00") {
			return nil, fault.Permanentf("%q can't name a directory of saved results: choose a Name and a Version without a slash or a leading dot", part)
		}
	}
	cfg.SegmentBytes = min(max(cfg.SegmentBytes, minSegmentBytes), maxSegmentBytes)
	s := &Store{cfg: cfg, stored: fileSchema(cfg.Schema)}
	s.types = typesOf(s.stored)
	var err error
	if s.folder, err = provider.OpenFolder(ctx, cfg.Root, cfg.Name+"/"+cfg.Version); err == nil {
		err = s.probe(ctx)
		s.folder = provider.NoMoreReadable(s.folder, cfg.Outputs)
	}
	if err == nil {
		err = s.agreeOnAge(ctx)
	}
	if err == nil {
		err = s.tidy(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("open saved results: %w", err)
	}
	return s, nil
}

// probe writes, reads and deletes a file. The task's next attempt uses the same name, and so removes what a crash has left.
func (s *Store) probe(ctx context.Context) error {
	name := fmt.Sprintf(".probe-%016x", s.cfg.First)
	if err := s.folder.Put(ctx, name, []byte{'\n'}); err != nil {
		return err
	}
	if _, err := s.folder.Get(ctx, provider.Info{Name: name, Size: 1}); err != nil && !errors.Is(err, provider.ErrGone) { // another job may probe, too
		return err
	}
	return s.folder.Delete(ctx, name)
}

// tidy merges or removes the small and the expired segments that begin in the range. So each segment is one task's, whichever range it was written for.
func (s *Store) tidy(ctx context.Context) error {
	began := time.Now()
	for p, err := range s.list(ctx, "", func(p segment) bool { return s.overlaps(p.first, p.first) && (p.level < topLevel || s.mayBeExpired(p)) }) {
		gone := false
		if err == nil && s.mayBeExpired(p) && time.Since(began) < expireFor {
			gone, err = s.expire(ctx, p)
		}
		if err == nil && !gone {
			err = s.add(ctx, p)
		}
		if err != nil {
			return err
		}
	}
	clear(s.small[:]) // or the Close of each small job would write the rest again, one level higher
	return nil
}

func (s *Store) overlaps(first, last uint64) bool { return first <= s.cfg.Last && last >= s.cfg.First }

// Save stores the rows of rec, which still belongs to the caller. They are durable when it returns.
func (s *Store) Save(ctx context.Context, rec arrow.Record) error {
	written, err := s.write(ctx, 0, rec)
	if err == nil {
		err = s.add(ctx, written...)
	}
	if err != nil {
		return fmt.Errorf("save results: %w", err)
	}
	return nil
}

// Close merges the small segments that Save has left. It does nothing if ctx has ended.
func (s *Store) Close(ctx context.Context) error {
	rest := slices.Concat(s.small[:]...)
	clear(s.small[:])
	for len(rest) > 1 && ctx.Err() == nil {
		n := 2
		for n < len(rest) && bytesOf(rest[:n+1]) <= s.cfg.SegmentBytes {
			n++
		}
		if _, err := s.merge(ctx, rest[:n]); err != nil && ctx.Err() == nil {
			return fmt.Errorf("merge saved results: %w", err)
		}
		rest = rest[n:]
	}
	return nil
}
