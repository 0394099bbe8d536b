//go:build formats

// This file is never built. go mod tidy reads it all the same, so the go.mod and go.sum of every job name the modules of all formats and
// sketches. A job that begins to use one then builds at once.

package local

import (
	_ "fletch/engine/agg/sketch"
	_ "fletch/format/arrowio"
	_ "fletch/format/csvio"
	_ "fletch/format/delta"
	_ "fletch/format/iceberg"
	_ "fletch/format/jsonio"
	_ "fletch/format/parquetio"
	_ "fletch/format/textio"
)
