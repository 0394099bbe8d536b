package https

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/tempdir"
)

// whole reads a file that the server sends only from its beginning to its end. What has arrived is in a temporary file, as formats such as Parquet
// begin with the end, and memory is bounded. Reading waits for no more than it needs, so text is processed while it arrives.
type whole struct {
	ctx     context.Context //nolint:containedctx // that of the task that reads the file
	name    string
	version version
	copy    *os.File // it has no name, so nothing is left of it

	mu     sync.Mutex
	body   io.ReadCloser // nil: the next read sends a request
	copied int64
}

func newWhole(ctx context.Context, name string, v version) (provider.File, error) {
	f, err := os.CreateTemp(tempdir.System(), "fletch-download-*")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &whole{ctx: ctx, name: name, version: v, copy: f}, nil
}

// Size implements provider.File.
func (w *whole) Size() int64 { return w.version.size }

// ReadAt implements io.ReaderAt.
func (w *whole) ReadAt(p []byte, at int64) (int, error) {
	if err := w.download(min(at+int64(len(p)), w.version.size)); err != nil {
		if errors.Is(err, object.ErrChanged) {
			err = provider.Replaced(w.name)
		}
		return 0, object.Failed(err)
	}
	return w.copy.ReadAt(p, at)
}

// progress is how much a truncated response must deliver to restart the retry period.
const progress = 1 << 20

// download waits until the copy has the bytes before an offset.
func (w *whole) download(to int64) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.copied < to {
		if err := retry.Do(w.ctx, serverOf(w.name), func(ctx context.Context) error { return w.more(ctx, to) }); err != nil {
			return err
		}
	}
	return nil
}

// more copies what the server sends, up to an offset.
func (w *whole) more(ctx context.Context, to int64) error {
	if w.body == nil {
		if w.copied > 0 && w.version.header == "" {
			return errors.New("the server's answer was cut off, and the server does not say whether the file has changed since")
		}
		body, err := get(ctx, w.name, w.version, w.copied, w.version.size-w.copied)
		if err != nil {
			return err
		}
		w.body = body
	}
	n, err := io.CopyN(io.NewOffsetWriter(w.copy, w.copied), w.body, to-w.copied)
	w.copied += n
	if full, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("the server can send the file only as a whole, and there is no room for it: %w", full)
	}
	if err != nil {
		w.body.Close() //nolint:errcheck // it has failed already
		w.body = nil
	}
	if n >= progress {
		return nil
	}
	return cut(err)
}

// Close implements provider.File.
func (w *whole) Close() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.body != nil {
		w.body.Close() //nolint:errcheck // what was read is complete
		w.body = nil
	}
	return w.copy.Close()
}
