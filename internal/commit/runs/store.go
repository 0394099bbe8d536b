package runs

import (
	"context"
	"fmt"
)

// Store holds values by key: a dirstore.Folder, or the destination of a connector. An empty value is none.
type Store interface {
	fmt.Stringer
	Load(ctx context.Context, key string) ([]byte, error)
	// Swap replaces a value. It returns exec.ErrConflict if the value is not old, which must come from Load, and may return it if calls overlap.
	Swap(ctx context.Context, key string, old, next []byte) error
}
