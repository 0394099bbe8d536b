package publish

import "context"

// Tests that use package listing or storagetest can't be in this package, which those import.

var WritePart = writePart

// ListInput returns the names of the files that a job would read. An external test file sets it.
var ListInput func(ctx context.Context, pattern string) ([]string, error)
