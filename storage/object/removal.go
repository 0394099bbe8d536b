package object

import (
	"context"

	"fletch/internal/plan"
)

// CheckRemoval is storage.CheckRemoval.
func (o *output) CheckRemoval(ctx context.Context, r plan.Removal) error {
	if len(r.Files) == 0 {
		return nil
	}
	m, _, err := o.readManifest(ctx)
	if err != nil {
		return o.wrap(err)
	}
	there, err := o.list(ctx, nil)
	if err != nil {
		return o.wrap(err)
	}
	_, err = m.Removable(r, there.size)
	return err
}

// size is a manifest.Sizes.
func (c *contents) size(name string) (int64, bool, error) {
	f, exists := c.files[name]
	return f.Size, exists, nil
}
