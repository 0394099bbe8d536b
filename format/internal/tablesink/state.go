package tablesink

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/klauspost/compress/zstd"

	"fletch/engine/exec"
	"fletch/format/internal/table"
	"fletch/internal/dirstore"
	"fletch/storage"
)

// State is how a table's metadata holds a value of the engine. At most one field is set.
type State struct {
	File   int64  // the ID of the try that has written the value to a file
	Inline []byte // the compressed value
}

// maxInlineBytes has room for the names of 1,000 runs. Every reader of the table loads them.
const maxInlineBytes = 48 << 10

func stateName(id int64) string { return fmt.Sprint("state-", id) }

// isRunRecord reports whether a key belongs to the record of a job's runs. These change every few seconds, and never together with rows. So
// they are plain files, which add nothing to the table's history.
func isRunRecord(key string) bool { return strings.HasPrefix(key, "runs.") }

func (s *sink) loadValue(ctx context.Context, key string) (value []byte, _ error) {
	store, side, err := s.sideFolder(ctx)
	switch {
	case err != nil:
		return nil, ignore(err, ErrNoTable)
	case isRunRecord(key):
		return s.runFolder(store, side).Load(ctx, runFile(key))
	}
	for last := int64(0); ; {
		head, err := s.format.Open(ctx)
		if err != nil {
			return nil, ignore(err, ErrNoTable)
		}
		state, value, err := valueIn(ctx, side, head, key)
		if !errors.Is(err, storage.ErrGone) {
			return value, err
		}
		if state.File == last { // otherwise a later commit may have superseded it
			return nil, table.Errorf("%s/%s is missing, which has the positions of sources and the names of runs: restore it, or "+
				"create an empty file with that name to forget them", side, stateName(last))
		}
		last = state.File
	}
}

// valueIn returns storage.ErrGone if the value's file is missing.
func valueIn(ctx context.Context, side dirstore.Folder, head Head, key string) (state State, value []byte, err error) {
	switch state, err = head.State(ctx, key); {
	case err != nil:
	case state.File != 0:
		if value, err = side.Load(ctx, stateName(state.File)); err == nil && len(value) == 0 {
			var empty storage.File
			if empty, err = side.Open(ctx, stateName(state.File)); err == nil {
				err = empty.Close()
			}
		}
	case len(state.Inline) > 0:
		value, err = decompress(state.Inline)
	}
	return state, value, err
}

func decompress(packed []byte) ([]byte, error) {
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(dirstore.MaxBytes))
	if err != nil {
		return nil, err
	}
	defer d.Close()
	value, err := d.DecodeAll(packed, nil)
	if err != nil {
		return nil, table.Errorf("the table's property with the positions of sources and the names of runs is damaged (%w): restore it", err)
	}
	return value, nil
}

// change is connector.Change. It changes nothing if its key is empty.
type change struct {
	key       string
	old, next []byte
}

func (s *sink) swapValue(ctx context.Context, id string, receipts []string, key string, old, next []byte) error {
	switch ch := (change{key, old, next}); {
	case len(receipts) > 0:
		return s.commit(ctx, id, receipts, ch)
	case isRunRecord(key):
		return s.swapFile(ctx, ch)
	default:
		id = newToken()
		if err := s.begin(ctx, id); err != nil {
			return err
		}
		return cmp.Or(s.commit(ctx, id, nil, ch), s.cleanup(ctx, id))
	}
}

func (s *sink) swapFile(ctx context.Context, ch change) error {
	if len(ch.old) == 0 { // the run is claimed before Begin, so the table may not exist yet
		if _, err := s.open(ctx); err != nil {
			return err
		}
	}
	store, side, err := s.sideFolder(ctx)
	if err != nil {
		return err
	}
	return s.runFolder(store, side).Swap(ctx, runFile(ch.key), ch.old, ch.next)
}

func (s *sink) runFolder(store table.Store, side dirstore.Folder) dirstore.Folder {
	known, _ := s.runFolders.LoadOrStore(store, side)
	return known.(dirstore.Folder)
}

func runFile(key string) string { return strings.ReplaceAll(key, ".", "-") }

// addTo makes the change a part of a commit, or returns exec.ErrConflict.
func (ch change) addTo(ctx context.Context, c *Commit, side dirstore.Folder, head Head, inline bool) error {
	if ch.key == "" {
		return nil
	}
	was, value, err := valueIn(ctx, side, head, ch.key)
	if err != nil || !bytes.Equal(value, ch.old) {
		return cmp.Or(ignore(err, storage.ErrGone), exec.ErrConflict)
	}
	c.Key, c.Supersedes, c.State = ch.key, was.File, State{File: c.ID}
	if !inline {
		return nil
	}
	e, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<18))
	if err != nil {
		return err
	}
	if packed := e.EncodeAll(ch.next, nil); len(packed) <= maxInlineBytes {
		c.State = State{Inline: packed}
	}
	return nil
}

// store writes the file of a state, if it has one.
func (ch change) store(ctx context.Context, side dirstore.Folder, state State) error {
	if state.File == 0 {
		return nil
	}
	return side.Put(ctx, stateName(state.File), ch.next)
}
