package runs

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"slices"

	"fletch/fault"
)

// CheckDistinct returns an error if two stores are the same destination. The first commit there would record the run,
// and the second would then count as its repetition. Names don't tell, so it writes a value through each store, and
// looks for that through the later ones.
func (r Record) CheckDistinct(ctx context.Context, stores []Store) error {
	if len(stores) < 2 {
		return nil
	}
	return retryConflicts(ctx, func() error { return probe(ctx, r.key()+".probe", stores) })
}

// probe returns exec.ErrConflict if an overlapping call has replaced one of its values, so that it may have missed that
// one.
func probe(ctx context.Context, key string, stores []Store) (err error) {
	var written [][]byte // by store
	defer func() {
		for i, value := range written {
			err = errors.Join(err, stores[i].Swap(ctx, key, value, nil))
		}
	}()
	for i, store := range stores {
		old, err := store.Load(ctx, key)
		if same := slices.IndexFunc(written, func(value []byte) bool { return bytes.Equal(value, old) }); same >= 0 {
			return fault.Permanentf("the outputs %s and %s are the same destination, which can record a run or a "+
				"position only once: combine their records with engine.Union and write them together, or write each in "+
				"a job of its own", stores[same], store)
		}
		if err != nil || i == len(stores)-1 {
			return err
		}
		value := []byte(rand.Text())
		if err := store.Swap(ctx, key, old, value); err != nil {
			return err
		}
		written = append(written, value)
	}
	return nil
}
