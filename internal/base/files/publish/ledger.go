package publish

import (
	"context"
	"errors"
	"path/filepath"

	"golang.org/x/sys/unix"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/durable"
)

// OpenLedger reads the ledger of an output of files.
func OpenLedger(ctx context.Context, loc plan.Location) (*ledger.Ledger, error) {
	output, err := OpenConsumed(ctx, loc)
	if err == nil && output.Manifest.Job != "" {
		err = SyncPublished(loc.Path)
	}
	if err != nil {
		return nil, errors.Join(err, output.Close())
	}
	return ledger.Open(loc.Path, output, LedgerStore(loc.Path))
}

// SyncPublished syncs the names of an output and its manifest, before a job relies on that output. Its publisher may
// have failed or died before its own sync. A read-only mount can't be synced.
func SyncPublished(output string) error {
	path, onDisk := PathOf(plan.Location{Path: output})
	if !onDisk {
		return nil
	}
	for _, dir := range []string{path, filepath.Dir(path)} {
		if err := durable.SyncDir(dir); err != nil && !errors.Is(err, unix.EROFS) && !localfs.IsMissing(err) {
			return err
		}
	}
	return nil
}

// LedgerStore is the name of an output. It implements ledger.Store.
type LedgerStore string

// Page implements ledger.Store.
func (s LedgerStore) Page(ctx context.Context, id string) ([]byte, error) {
	return ReadIn(ctx, string(s), manifest.PageName(id), ledger.MaxPageBytes)
}

// State implements ledger.Store.
func (s LedgerStore) State(ctx context.Context) (manifest.State, error) {
	m, err := ManifestAt(ctx, string(s))
	return m.State, err
}
