package stored

import (
	"fmt"
	"path/filepath"
	"testing"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/format/jsonio"
	"fletch/format/sink"
)

const (
	catalogURL   = "http://catalog.invalid"
	icebergTable = "shop.orders"
)

func init() {
	outputs["delta"] = deltaOutput(workDir+"delta", deltaCommits)
	outputs["iceberg"] = output{
		write: func(rows engine.Dataset[row]) { iceberg.Write(rows, catalogURL, icebergTable, iceberg.Create()) },
		read: func(job *engine.Job) engine.Dataset[row] {
			return iceberg.Read[row](job, icebergTable, iceberg.Catalog(catalogURL))
		},
		version: fileContent(catalogFile),
	}
	sources["delta"] = source{deliverTo(deltaOutput(bucketURL+"in", nil)), func(job *engine.Job) engine.Dataset[row] {
		return delta.Read[row](job, bucketURL+"in", delta.OnlyNewRows())
	}}
	sources["iceberg"] = source{deliverTo(outputs["iceberg"]), func(job *engine.Job) engine.Dataset[row] {
		return iceberg.Read[row](job, icebergTable, iceberg.Catalog(catalogURL), iceberg.OnlyNewRows())
	}}
	jobs["compact"] = declareCompact
}

func deltaOutput(dir string, version func(*testing.T) string) output {
	return output{
		write:   func(rows engine.Dataset[row]) { delta.Write(rows, dir, delta.Create()) },
		read:    func(job *engine.Job) engine.Dataset[row] { return delta.Read[row](job, dir) },
		version: version,
	}
}

func deltaCommits(t *testing.T) string {
	commits, err := filepath.Glob("delta/_delta_log/*.json")
	must(t, err)
	return fmt.Sprint(commits)
}

// declareCompact makes a job that compacts the directory args[0] in place.
func declareCompact(args []string) (*engine.Job, error) {
	job := engine.NewJob("daily")
	jsonio.WriteWith(jsonio.Read[row](job, args[0]), args[0], sink.Replace(), sink.CopyOf(args[0]))
	return job, nil
}
