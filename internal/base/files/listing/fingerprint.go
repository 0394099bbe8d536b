package listing

import (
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
	read := int64(len(ends.Start))
	ends.Text, err = content.Decompress(ctx, ends.Start, io.NewSectionReader(opened, read, f.Size-read), ledger.TextBytes)
	return ends, err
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
