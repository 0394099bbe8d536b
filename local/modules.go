//go:build modules

// This file is never built, but go mod tidy and go mod vendor read it. So every job's module has what the formats, the
// sketches and a static program need. A job that begins to use one builds at once, even without a network.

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
	_ "fletch/worker/executor/static"
)
