package upload

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"fletch/internal/base/files/listing"
	"fletch/internal/base/plan"
)

// lookTimeout limits the search for an input that the workers lack.
const lookTimeout = 5 * time.Second

// explainMissingInput adds to the cluster's error if it is about an input that only this machine has.
func explainMissingInput(ctx context.Context, err error) error {
	missing, ok := errors.AsType[*plan.MissingInputError](err)
	if !ok || !filepath.IsAbs(missing.Pattern) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	if _, absent := listing.Splits(ctx, []string{missing.Pattern}); absent != nil {
		return err
	}
	return fmt.Errorf("%w\n\n%s exists on this machine, but not on the worker that looked for it. Submitting a job does not "+
		"send its inputs: copy them to an object store, or to a file system that all workers mount under the same path",
		err, missing.Pattern)
}
