package connector_test

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"iter"
	"os"
	"path/filepath"

	"fletch/connector"
)

// OrderSink adds a directory of files to dir for each job. Readers ignore names that begin with a dot.
func OrderSink(dir string) connector.Sink[Order, string] {
	staging := func(id string) string { return filepath.Join(dir, "."+id) }
	return connector.Sink[Order, string]{
		Name:  "orders in " + dir,
		Begin: func(_ context.Context, id string) error { return os.MkdirAll(staging(id), 0o777) },
		Write: func(_ context.Context, id, attempt string, orders iter.Seq[Order]) (string, error) {
			return attempt, save(filepath.Join(staging(id), attempt), orders)
		},
		Commit: func(_ context.Context, id string, attempts []string) error {
			draft, final := filepath.Join(staging(id), rand.Text()), filepath.Join(dir, id)
			err := os.Mkdir(draft, 0o777)
			for _, attempt := range attempts {
				err = errors.Join(err, os.Link(filepath.Join(staging(id), attempt), filepath.Join(draft, attempt)))
			}
			if err = errors.Join(err, syncDir(draft)); err == nil {
				err = os.Rename(draft, final) // fails if final exists
			}
			if _, missing := os.Stat(final); errors.Is(missing, os.ErrNotExist) && errors.Is(err, os.ErrNotExist) {
				return connector.ErrNotStaged
			} else if missing != nil {
				return errors.Join(err, missing)
			}
			return syncDir(dir) // this call has committed, or an earlier one
		},
		Cleanup: func(_ context.Context, id string) error {
			dead := staging(id) + ".dead" // renamed first, so that a late Commit finds all or nothing
			if err := errors.Join(os.RemoveAll(dead), os.Rename(staging(id), dead)); err != nil && !errors.Is(err, os.ErrNotExist) {
				return err
			}
			return os.RemoveAll(dead)
		},
	}
}

// save writes values as lines of JSON, durably.
func save[T any](path string, values iter.Seq[T]) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	w := bufio.NewWriter(f)
	for v := range values {
		if err = json.NewEncoder(w).Encode(v); err != nil {
			break
		}
	}
	return errors.Join(err, w.Flush(), f.Sync(), f.Close(), syncDir(filepath.Dir(path)))
}

func syncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
