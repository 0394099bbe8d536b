// Package storagetest provides files in memory for tests.
package storagetest

import (
	"bytes"
	"context"
	"io"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

func init() { provider.Register("test", &files) }

// files holds byte strings under names that begin with test://.
var files bucket

type bucket struct {
	content sync.Map
	read    sync.Map // *atomic.Int64: the number of bytes read, by name
}

type file struct {
	*bytes.Reader
	fail error
	read *atomic.Int64
}

func (file) Close() error { return nil }
func (f file) ReadAt(p []byte, at int64) (int, error) {
	if f.fail != nil {
		return 0, f.fail
	}
	n, err := f.Reader.ReadAt(p, at)
	f.read.Add(int64(n))
	return n, err
}

func (b *bucket) List(_ context.Context, name string) ([]provider.Info, error) {
	f, err := b.Open(context.Background(), name)
	if err != nil {
		return nil, err
	}
	return []provider.Info{{Name: name, Size: f.Size()}}, nil
}

func (b *bucket) Open(_ context.Context, name string) (provider.File, error) {
	content, _ := b.content.Load(name)
	if err, ok := content.(error); ok {
		return file{Reader: bytes.NewReader(make([]byte, 100)), fail: err}, nil
	}
	return file{Reader: bytes.NewReader(content.([]byte)), read: b.counter(name)}, nil
}

func (b *bucket) counter(name string) *atomic.Int64 {
	n, _ := b.read.LoadOrStore(name, new(atomic.Int64))
	return n.(*atomic.Int64)
}

// BytesRead returns how many bytes were read from a file that Put stored.
func BytesRead(r plan.FileRange) int64 { return files.counter(r.Path).Load() }

// Put stores a file as test://name and returns its full range.
func Put(name string, content []byte) plan.FileRange {
	path := "test://" + name
	files.content.Store(path, content)
	return plan.FileRange{Path: path, Length: int64(len(content)), Size: int64(len(content))}
}

// PutBroken stores a file for which every read returns err.
func PutBroken(name string, err error) plan.FileRange {
	path := "test://" + name
	files.content.Store(path, err)
	return plan.FileRange{Path: path, Length: 100, Size: 100}
}

// Zip compresses each text separately and returns the result for a file whose name ends in suffix: .gz or .zst.
func Zip(t testing.TB, suffix string, texts ...[]byte) []byte {
	t.Helper()
	var out bytes.Buffer
	for _, text := range texts {
		var w io.WriteCloser = gzip.NewWriter(&out)
		if suffix == ".zst" {
			z, err := zstd.NewWriter(&out, zstd.WithEncoderConcurrency(1))
			must(t, err)
			w = z
		}
		_, err := w.Write(text)
		must(t, err)
		must(t, w.Close())
	}
	return out.Bytes()
}

// ZipWindow compresses a text so that decompressing it needs a window of the given size, for a file whose name ends in
// .zst.
func ZipWindow(t testing.TB, window int, text []byte) []byte {
	t.Helper()
	z, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(window), zstd.WithSingleSegment(false))
	must(t, err)
	return z.EncodeAll(text, nil)
}
