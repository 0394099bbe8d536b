package listing

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"fletch/internal/base/files/content"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/provider"
)

// Ends reads the two ends of a file, by which a ledger recognises it under another name.
func (f *File) Ends(ctx context.Context) (ends ledger.Ends, err error) {
	r := f.all()
	r.Length, r.Blocks = 0, false // or a store would read ahead, and fetch all of a small object
	opened, err := provider.OpenVersion(ctx, r)
	if err != nil {
		return ends, err
	}
	defer func() { err = errors.Join(err, opened.Close()) }()
	if ends.Start, err = f.readAt(opened, 0, min(f.Size, ledger.StartBytes)); err != nil {
		return ends, err
	}
	ends.End = ends.Start[max(len(ends.Start)-ledger.EndBytes, 0):]
	if f.Size > ledger.StartBytes && !f.whole {
		if ends.End, err = f.readAt(opened, f.Size-ledger.EndBytes, ledger.EndBytes); err != nil {
			return ends, err
		}
	}
	ends.Text, err = f.text(opened, ends.Start)
	return ends, err
}

// text returns the beginning of a file after decompression. Of a damaged file, it returns what is stored.
func (f *File) text(opened io.ReaderAt, start []byte) ([]byte, error) {
	if content.CompressionOf(start[:min(len(start), content.HeadBytes)]) == content.Uncompressed {
		return start, nil
	}
	rest := &failures{Reader: io.NewSectionReader(opened, int64(len(start)), f.Size-int64(len(start)))}
	stored := bufio.NewReaderSize(io.MultiReader(bytes.NewReader(start), rest), ledger.StartBytes)
	plain, compressed, err := content.Decompress(f.Name, stored)
	if !compressed || err != nil {
		return start, rest.err
	}
	text, err := io.ReadAll(io.LimitReader(plain, ledger.TextBytes))
	if err != nil && len(text) == 0 {
		return start, rest.err
	}
	return text, rest.err
}

// failures tells the errors of a file from those of its content.
type failures struct {
	io.Reader
	err error
}

func (r *failures) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if !errors.Is(err, io.EOF) {
		r.err = cmp.Or(r.err, err)
	}
	return n, err
}

func (f *File) readAt(opened io.ReaderAt, offset, length int64) ([]byte, error) {
	text := make([]byte, length)
	switch n, err := opened.ReadAt(text, offset); {
	case n == len(text):
		return text, nil
	case errors.Is(err, io.EOF):
		return nil, provider.ChangedDuringJob(f.Name)
	default:
		return nil, fmt.Errorf("inspect %s: %w", f.Name, err)
	}
}

// Beside returns the name of a directory with the options of the file's store.
func (f *File) Beside(dir string) string {
	if options := strings.TrimSpace(strings.TrimSuffix(f.Version, f.content)); options != "" {
		return strings.TrimSuffix(dir, "/") + "?" + options
	}
	return dir
}
