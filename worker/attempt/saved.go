package attempt

import (
	"context"

	"fletch/engine/exec"
	"fletch/worker/internal/saved"
)

// savedStore adapts saved results to the operators' interface, because the engine knows no storage.
type savedStore struct{ *saved.Store }

func openSaved(ctx context.Context, spec exec.SavedSpec) (exec.SavedStore, error) {
	store, err := saved.Open(ctx, spec)
	if err != nil {
		return nil, err
	}
	return savedStore{store}, nil
}

// Read implements exec.SavedStore.
func (s savedStore) Read(ctx context.Context, wanted func(first, last uint64) bool) exec.SavedReader {
	return s.Store.Read(ctx, wanted)
}
