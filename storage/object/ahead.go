package object

import (
	"context"
	"io"

	"fletch/engine/plan"
	"fletch/storage"
)

// Getter is the read-only subset of Client.
type Getter interface {
	Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error)
}

// ReadAhead returns a file that reads its ranges through g, with the same prefetching as an object of a store.
func ReadAhead(ctx context.Context, g Getter, version string, in plan.FileRange) storage.File {
	return newSource(ctx, g, in.Path, version, in)
}
