package listing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/provider"
)

// Fingerprint reads the ends of a file, by which the ledger recognises it under another name.
func (f *File) Fingerprint(ctx context.Context) (ledger.Fingerprint, error) {
	start, err := f.read(ctx, 0, min(f.Size, ledger.StartBytes))
	end := start[max(len(start)-ledger.EndBytes, 0):]
	if err == nil && f.Size > ledger.StartBytes && !f.whole {
		end, err = f.read(ctx, f.Size-ledger.EndBytes, ledger.EndBytes)
	}
	if err != nil {
		return ledger.Fingerprint{}, err
	}
	return ledger.FingerprintOf(f.Name, start, end), nil
}

func (f *File) read(ctx context.Context, offset, length int64) (_ []byte, err error) {
	r := f.all()
	r.Length, r.Blocks = 0, false // or a store would read ahead, and fetch all of a small object
	opened, err := provider.OpenVersion(ctx, r)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, opened.Close()) }()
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
