package tablesink

import (
	"bytes"
	"cmp"
	"context"
	"path"

	"github.com/klauspost/compress/zstd"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/table"
	"fletch/internal/base/files/provider"
)

// State is how a table's metadata holds a value of the engine. At most one field is set.
type State struct {
	File   int64  // the ID of the try that has written the value to a file
	Inline []byte // the compressed value
}

// maxInlineBytes has room for the names of 1,000 runs. Every reader of the table loads them.
const maxInlineBytes = 48 << 10

// value is what a version of the table stores for a key.
type value struct {
	State
	content []byte
}

func (v value) isLost() bool { return v.File != 0 && len(v.content) == 0 }

func (s *sink) loadValue(ctx context.Context, key string) ([]byte, error) {
	if isFile(key) {
		return s.loadFile(ctx, key)
	}
	_, v, err := s.latestValue(ctx, key)
	if err == nil && v.isLost() {
		return nil, fault.Stopf("the table's file %s, which has the positions of sources and the names of runs, is "+
			"missing or empty: restore the table from a backup", path.Join(".", s.within, ownDir, stateName(v.File)))
	}
	return v.content, err
}

// latestValue returns no head if the table does not exist.
func (s *sink) latestValue(ctx context.Context, key string) (Head, value, error) {
	for missing := int64(0); ; {
		head, err := s.format.Open(ctx)
		s.found.Store(err == nil)
		if err != nil {
			return nil, value{}, table.Ignore(err, ErrNoTable)
		}
		p, err := s.place(ctx)
		if err != nil {
			return nil, value{}, err
		}
		v, err := p.valueIn(ctx, head, key, nil)
		if err != nil || !v.isLost() || v.File == missing {
			return head, v, err
		}
		missing = v.File // a later commit may have superseded it
	}
}

// valueIn does not read the file that an audit has just read. known may be nil.
func (p place) valueIn(ctx context.Context, head Head, key string, known *audited) (v value, err error) {
	switch v.State, err = head.State(ctx, key); {
	case err != nil:
	case v.File != 0 && known != nil && known.value.File == v.File && !known.value.isLost():
		v.content = known.value.content
	case v.File != 0:
		v.content, err = p.readState(ctx, v.File)
	case len(v.Inline) > 0:
		v.content, err = decompress(v.Inline)
	}
	return v, err
}

func decompress(packed []byte) ([]byte, error) {
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(provider.MaxValueBytes))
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
	sink      string // see Commit
}

func (s *sink) swapValue(ctx context.Context, id string, receipts []string, key string, old, next []byte) error {
	switch ch := (change{key, old, next, id}); {
	case len(receipts) > 0:
		return s.commit(ctx, id, receipts, ch)
	case isPage(key):
		return s.swapPage(ctx, ch)
	case isFile(key):
		return s.swapRunRecord(ctx, ch)
	default:
		id = newToken()
		if err := s.begin(ctx, id); err != nil {
			return err
		}
		return cmp.Or(s.commit(ctx, id, nil, ch), s.cleanup(ctx, id))
	}
}

// addChange makes the change a part of a commit, or returns exec.ErrConflict. A value that only seems lost, because a
// later commit has superseded it, does no harm: no try on this head can land any more.
func (c *committer) addChange(ctx context.Context, next *Commit, p place, head Head, inline bool) error {
	ch := c.change
	if ch.key == "" {
		return nil
	}
	was, err := p.valueIn(ctx, head, ch.key, c.audited.Load())
	if err != nil || !bytes.Equal(was.content, ch.old) {
		return cmp.Or(err, exec.ErrConflict)
	}
	if err := c.checkAudit(ctx, head, ch.key, was); err != nil {
		return err
	}
	next.Key, next.Sink, next.Supersedes = ch.key, ch.sink, was.File
	next.State, err = stateFor(ch.next, next.Try, inline)
	return err
}

func stateFor(content []byte, t Try, inline bool) (State, error) {
	if len(content) == 0 { // an empty file would count as lost
		return State{}, nil
	}
	if inline {
		e, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<18))
		if err != nil {
			return State{}, err
		}
		if packed := e.EncodeAll(content, nil); len(packed) <= maxInlineBytes {
			return State{Inline: packed}, nil
		}
	}
	return State{File: t.ID}, nil
}
