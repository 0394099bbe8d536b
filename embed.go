// Package fletch carries the sources of its own packages that run a job: what a job links, and the program that opens its plugin.
// So the command fletch builds jobs on machines without a copy of Fletch's repository. This package is not an API.
package fletch

import (
	"embed"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// Sources holds the source files of these packages, with go.mod and go.sum. Test files are among them, as patterns can't leave them out.
//
//go:embed go.mod go.sum embed.go version.go
//go:embed engine/*.go engine/agg/*.go engine/agg/sketch/*.go engine/internal/callsite/*.go engine/internal/field/*.go engine/internal/getter/*.go engine/internal/fold/*.go engine/internal/layout/*.go engine/batch/*.go engine/batch/decimal/*.go engine/batch/frame/*.go engine/batch/gather/*.go engine/budget/*.go engine/coro/*.go engine/exec/*.go engine/exec/hashtable/*.go engine/exec/hashtable/*.s engine/exec/mergesort/*.go engine/plan/*.go internal/plan/*.go internal/planner/*.go internal/planner/current/*.go internal/planner/frozen/*.go engine/plan/where/*.go
//go:embed format/arrowio/*.go format/csvio/*.go format/csvio/*.s format/internal/arrowconv/*.go format/internal/dirs/*.go format/internal/input/*.go format/internal/jsontext/*.go format/internal/jsontext/*.s format/internal/lines/*.go format/internal/parquet/*.go format/internal/parquet/*.s format/internal/rows/*.go internal/timetext/*.go format/jsonio/*.go format/parquetio/*.go format/sink/*.go format/source/*.go format/textio/*.go local/*.go report/*.go fault/*.go internal/backoff/*.go internal/failpoint/*.go internal/flock/*.go internal/logtext/*.go internal/machine/*.go internal/queue/*.go internal/ratelimit/*.go internal/regular/*.go internal/durable/*.go internal/spelling/*.go internal/terminal/*.go internal/trust/*.go internal/units/*.go
//go:embed master/journal/*.go internal/planning/*.go master/schedule/*.go master/state/*.go master/view/*.go shuffle/*.go shuffle/extent/*.go shuffle/spill/*.go shuffle/transfer/*.go storage/*.go storage/content/*.go storage/internal/glob/*.go storage/internal/table/*.go worker/attempt/*.go worker/confine/*.go worker/executor/*.go
//go:embed storage/az/*.go storage/gs/*.go storage/https/*.go storage/s3/*.go storage/object/*.go storage/object/retry/*.go storage/object/transport/*.go
//go:embed format/internal/missingfield/*.go format/internal/form/*.go internal/convert/*.go format/internal/cast/*.go format/internal/exact/*.go format/internal/filename/*.go format/internal/flat/*.go format/internal/names/*.go format/internal/writecheck/*.go internal/keyset/*.go internal/readcount/*.go internal/stamps/*.go internal/warning/*.go
//go:embed engine/internal/operator/*.go engine/internal/operator/aggregate/*.go engine/internal/operator/call/*.go engine/internal/operator/check/*.go engine/internal/operator/group/*.go engine/internal/operator/held/*.go engine/internal/operator/join/*.go engine/internal/operator/keyed/*.go engine/internal/operator/pipe/*.go engine/internal/operator/quantile/*.go engine/internal/operator/sequence/*.go engine/internal/operator/sorting/*.go engine/internal/operator/spill/*.go
//go:embed format/iceberg/*.go format/iceberg/internal/catalog/*.go internal/vended/*.go
//go:embed engine/graph/*.go engine/httpcall/*.go engine/minhash/*.go engine/protobuf/*.go
//go:embed format/fileio/*.go format/warcio/*.go format/delta/*.go internal/suspect/*.go
//go:embed format/internal/table/*.go format/internal/tablescan/*.go format/internal/tablesink/*.go internal/dirstore/*.go
//go:embed format/internal/javazone/*.go format/internal/zstdenc/*.go format/internal/zstdenc/*.s internal/fileurl/*.go
//go:embed internal/commit/*/*.go format/internal/drift/*.go
//go:embed connector/*.go connector/postgres/*.go connector/connectortest/*.go
//go:embed internal/bufpool/*.go internal/subprocess/*.go format/internal/pool/*.go
//go:embed internal/probe/*.go worker/internal/saved/*.go internal/checkpoint/*.go internal/describe/*.go internal/upload/*.go
//go:embed internal/advice/*.go internal/credentials/*.go internal/mask/*.go internal/outage/*.go internal/shipped/*.go internal/lease/*.go internal/vfs/*.go
//go:embed api/*.go client/*.go plugins/*.go plugins/host/*.go plugins/open/*.go cmd/executor/*.go
var Sources embed.FS

// Dir returns the directory that the sources were compiled in; none if the build left it out, as -trimpath does.
func Dir() (dir string, ok bool) {
	_, file, _, ok := runtime.Caller(0)
	return filepath.Dir(file), ok && filepath.IsAbs(file)
}

// Unpack writes the sources to a directory as a Go module, without tests. It makes the directory if necessary, and replaces files
// that exist.
func Unpack(dir string) error {
	return fs.WalkDir(Sources, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || strings.HasSuffix(name, "_test.go") {
			return err
		}
		target := filepath.Join(dir, name)
		if d.IsDir() {
			return os.MkdirAll(target, 0o755)
		}
		text, err := Sources.ReadFile(name)
		if err != nil {
			return err
		}
		return os.WriteFile(target, text, 0o644)
	})
}
