package ledger

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"fletch/internal/base/files/manifest"
)

// Page is a sequence of entries as compressed JSON Lines. It never changes.
type Page struct {
	ID      string // the number of its last entry, a dash, and a hash of its content
	Content []byte
}

const (
	// MaxPageBytes is the most that a connector has to store in one value.
	MaxPageBytes = 128 << 20
	// maxPlainBytes limits a page after decompression.
	maxPlainBytes = 2 << 30
	// fullPageBytes is the size from which a page is no longer written again with more entries.
	fullPageBytes = 256 << 10
)

var pageForm = regexp.MustCompile(`^[0-9]{1,18}-[0-9a-f]{16}$`)

func newPage(last int64, content []byte) Page {
	return Page{fmt.Sprint(last, "-", shortHash(content)), content}
}

func lastNumber(pageID string) int64 {
	digits, _, _ := strings.Cut(pageID, "-")
	number, _ := strconv.ParseInt(digits, 10, 64) //nolint:errcheck // it has pageForm
	return number
}

// Store reads the ledger of an output.
type Store interface {
	// Page returns nil if the page is missing.
	Page(ctx context.Context, id string) ([]byte, error)
	// State returns the latest one.
	State(ctx context.Context) (manifest.State, error)
}

// ErrOutdated means that a page is gone because of a later commit. The caller reads the ledger again.
var ErrOutdated = errors.New("another job has just changed its ledger: run the job again")

// page returns nil if a page is lost or damaged. Positions don't depend on pages.
func (l *Ledger) page(ctx context.Context, id string) ([]byte, error) {
	content, err := l.store.Page(ctx, id)
	if err != nil || newPage(lastNumber(id), content).ID == id {
		return content, err
	}
	now, err := l.store.State(ctx)
	if err == nil && !slices.Contains(now.PageIDs(), id) {
		err = fmt.Errorf("%s: %w", l.Name, ErrOutdated)
	}
	l.lostPage = cmp.Or(l.lostPage, id)
	return nil, err
}

// eachStored visits the entries after a number, the latest first, until visit returns false.
func (l *Ledger) eachStored(ctx context.Context, after int64, visit func(*Entry) bool) error {
	entries, pages := l.head.Entries, l.head.pages
	for {
		for i := range slices.Backward(entries) {
			if entries[i].Number <= after || !visit(&entries[i]) {
				return nil
			}
		}
		if len(pages) == 0 || lastNumber(pages[len(pages)-1]) <= after {
			return nil
		}
		content, err := l.page(ctx, pages[len(pages)-1])
		if err == nil {
			entries, err = unpack[Entry](content)
		}
		if err != nil {
			return fmt.Errorf("read the ledger of %s: %w", l.Name, err)
		}
		pages = pages[:len(pages)-1]
	}
}

// each is eachStored without the entries that a restore has undone.
func (l *Ledger) each(ctx context.Context, after int64, visit func(*Entry) bool) error {
	return l.eachStored(ctx, after, func(e *Entry) bool { return l.head.Undone[e.Commit] || visit(e) })
}

// compressors saves a megabyte of set-up for each small value.
var compressors = sync.Pool{New: func() any {
	w, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) //nolint:errcheck // the level is valid
	return w
}}

// pack returns compressed JSON Lines. Two results in a row are a valid one.
func pack[T Entry | Input](values []T) ([]byte, error) {
	var packed bytes.Buffer
	w := compressors.Get().(*gzip.Writer)
	defer compressors.Put(w)
	w.Reset(&packed)
	lines := json.NewEncoder(w)
	for i := range values {
		if err := lines.Encode(&values[i]); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return packed.Bytes(), err
}

var decompressors = sync.Pool{New: func() any { return new(gzip.Reader) }}

func unpack[T Entry | Input](packed []byte) (values []T, _ error) {
	if len(packed) == 0 {
		return nil, nil
	}
	r := decompressors.Get().(*gzip.Reader)
	defer decompressors.Put(r)
	if err := r.Reset(bytes.NewReader(packed)); err != nil {
		return nil, err
	}
	for lines := json.NewDecoder(io.LimitReader(r, maxPlainBytes)); ; {
		var value T
		if err := lines.Decode(&value); errors.Is(err, io.EOF) {
			return values, nil
		} else if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
}
