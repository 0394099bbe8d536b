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
	"slices"

	"fletch/connector"
)

// OrderSink appends to dir. An attempt writes the file dir/ID/ATTEMPT, and readers read only the files that a dir/ID/manifest lists.
func OrderSink(dir string) connector.Sink[Order, string] {
	return connector.Sink[Order, string]{
		Name:  "orders in " + dir,
		Begin: func(_ context.Context, id string) error { return os.MkdirAll(filepath.Join(dir, id), 0o777) },
		Write: func(_ context.Context, id, attempt string, orders iter.Seq[Order]) (string, error) {
			return attempt, save(filepath.Join(dir, id, attempt), orders)
		},
		Commit: func(_ context.Context, id string, attempts []string) error {
			listed, err := decide(filepath.Join(dir, id), attempts)
			if err == nil && !slices.Equal(listed, attempts) {
				return connector.Permanent(errors.New("the job has ended without a commit"))
			}
			return err
		},
		Cleanup: func(_ context.Context, id string) error {
			listed, err := decide(filepath.Join(dir, id), nil) // an empty manifest stops a late Commit
			if err != nil {
				return err
			}
			files, err := os.ReadDir(filepath.Join(dir, id))
			for _, f := range files {
				if f.Name() != "manifest" && !slices.Contains(listed, f.Name()) {
					err = errors.Join(err, os.RemoveAll(filepath.Join(dir, id, f.Name())))
				}
			}
			return err
		},
	}
}

// decide creates a job's manifest unless it has one, and returns what the manifest lists.
func decide(dir string, attempts []string) (listed []string, err error) {
	draft, manifest := filepath.Join(dir, rand.Text()), filepath.Join(dir, "manifest")
	if err := errors.Join(os.MkdirAll(dir, 0o777), save(draft, slices.Values([][]string{attempts}))); err != nil {
		return nil, err
	}
	linkErr := os.Link(draft, manifest) // atomic like a rename, but it never replaces a file
	data, err := os.ReadFile(manifest)
	if err != nil {
		return nil, errors.Join(linkErr, err)
	}
	err = errors.Join(json.Unmarshal(data, &listed), syncDir(dir), syncDir(filepath.Dir(dir)))
	return listed, err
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
