package iceberg

import (
	"context"
	"errors"
	"fmt"
	"time"

	"fletch/engine"
	"fletch/format/iceberg/internal/catalog"
	"fletch/format/internal/table"
	"fletch/format/source"
	"fletch/internal/base/plan/where"
	"fletch/internal/driver/probe"
)

// Read returns the rows of a table. The fields of T find their columns as in parquetio.Read, by the names in the table's schema. name is one of:
//
//   - a namespace and a table, such as sales.orders, with the option Catalog
//   - the path or URL of a metadata file, such as orders/metadata/v7.metadata.json
//   - the table's directory, if its metadata/version-hint.text says which metadata file is current
//
// Without Snapshot, Ref or AsOf, the job reads the current snapshot with the current schema.
func Read[T any](job *engine.Job, name string, options ...Option) engine.Dataset[T] {
	o := probe.With(options...)
	name, format := o.format(name)
	return table.Read[T](job, "iceberg.Read", name, format, &o.Options, options)
}

// Option is an option of Read. Those of package source can be used too, unless they select files.
type Option = source.OptionOf[options]

type options struct {
	table.Options
	selection
	catalog *string
}

// format returns the name by which a job knows a table, and the function that opens it.
func (o *options) format(name string) (string, table.Format) {
	if o.catalog == nil {
		return name, o.openPath
	}
	t, err := catalog.Parse(*o.catalog, name)
	if err != nil {
		o.Err = errors.Join(o.Err, err)
		return name, nil
	}
	return t.Name(), func(ctx context.Context, _, at string) (*table.Snapshot, error) { return o.openCatalog(ctx, t, at) }
}

// OpenTable is table.Probe, for the users of package probe. name is that of Read.
func (o *options) OpenTable(ctx context.Context, name string) (*probe.Snapshot, error) {
	name, format := o.format(name)
	return table.Probe(ctx, name, format, &o.Options)
}

// Catalog finds the table in the REST catalog at a URL, such as https://example.com/catalog?warehouse=sales.
//
// The login comes from the environment. ICEBERG_TOKEN is a bearer token, which must stay valid while the job runs.
// ICEBERG_CREDENTIAL is CLIENT_ID:CLIENT_SECRET for OAuth2, or the secret alone.
//
// The URL's query parameters are options. They are stored with the job, so none takes a secret:
//
//   - warehouse: the table's warehouse
//   - scope: the OAuth2 scope; by default "catalog"
//   - oauth2_server: the URL that issues tokens; by default the catalog's /v1/oauth/tokens
//   - sigv4: the AWS service to sign for, such as glue or s3tables, with credentials as for S3
//   - region: the signing region; also the bucket's, unless the catalog names one
//   - s3_endpoint: the URL of the S3 store; by default the catalog's, if it vends credentials
//   - env: for a second catalog; env=lab reads ICEBERG_LAB_TOKEN and ICEBERG_LAB_CREDENTIAL
//   - single_writer: true allows writing to a store that ignores conditional writes
//   - vending: false accesses the files with your own credentials, as needed if the catalog offers only remote signing
//   - allow_http: true sends credentials unencrypted to the catalog, to oauth2_server and to the catalog's S3 endpoint
//
// Vended S3 keys, Google tokens and Azure SAS tokens stay in memory, and are renewed before they expire. If a catalog
// vends nothing but names an S3 endpoint, that server would see your key ID and session token. So the job fails until
// you name the endpoint yourself, with s3_endpoint or AWS_ENDPOINT_URL. It also fails if the catalog redirects, or
// names another server as its uri: name that server yourself.
//
// If the catalog sets s3.sse.type to s3, kms or dsse-kms, new files are encrypted in that way, with the key in
// s3.sse.key. Fletch refuses to write with the type custom, or with gcs.encryption-key or gcs.kms-key-name.
//
// For Nessie, use http://HOST:19120/iceberg, with vending=false unless it vends credentials. It shows only the current
// snapshot. So OnlyNewRows needs to list the metadata directory, and to find the last run's manifest list there. It may
// stop once files or manifests are deleted or rewritten, also by Spark's merging of manifests.
func Catalog(url string) Option { return source.Own(func(o *options) { o.catalog = &url }) }

// Where reads only the rows that match a condition, like parquetio.Where. It also skips manifests and files by their partitions and statistics.
// It names a column of the table, even if that is partitioned by a transform such as day or bucket.
//
// Bucket partitions are pruned only by = on strings, bytes and non-negative integers.
func Where(column, comparison string, values ...any) Option {
	return source.Own(func(o *options) { o.Where(column, comparison, values) })
}

// Column is a value for Where that stands for another column of the row, like parquetio.Column.
type Column = where.Column

// AnyOf reads the rows that match at least one of the conditions, like parquetio.AnyOf.
func AnyOf(conditions ...Option) Option { return combined(true, conditions) }

// AllOf reads the rows that match all conditions, like parquetio.AllOf.
func AllOf(conditions ...Option) Option { return combined(false, conditions) }

func combined(either bool, conditions []Option) Option {
	return source.Own(func(o *options) { o.Combine(either, &probe.With(conditions...).Options, len(conditions)) })
}

// Snapshot reads the snapshot that has an ID, with the schema that the table had then.
func Snapshot(id int64) Option {
	return selects(fmt.Sprint("snapshot ", id), selection{id: new(snapshotID(id))})
}

// Ref reads the head of a branch with the current schema, or the snapshot of a tag with the schema that the table had then.
func Ref(branchOrTag string) Option {
	return selects(fmt.Sprintf("ref %q", branchOrTag), selection{ref: &branchOrTag})
}

// AsOf reads the snapshot that was current at a time, with that snapshot's schema.
func AsOf(t time.Time) Option {
	return selects("the snapshot as of "+t.UTC().Format(time.RFC3339Nano), selection{time: &t})
}

func selects(name string, s selection) Option {
	return source.Own(func(o *options) {
		o.Select(name)
		o.selection = s
	})
}

// OnlyNewRows reads the rows that were appended since the job's last run, up to the selected snapshot. The first run reads all rows. The outputs
// store the position, as with source.OnlyNewFiles. The job fails if a snapshot in between has expired, or has changed or deleted rows. A
// compaction is no change. If another job has redone rows that this one has read, it stops, and names its runs to redo.
func OnlyNewRows() Option { return source.Own(func(o *options) { o.OnlyNew = true }) }

// SkipChanges makes OnlyNewRows ignore the commits that change or delete rows, including the rows that they add. The job warns of them.
// A redo of rows that earlier runs have read is such a commit.
func SkipChanges() Option { return source.Own(func(o *options) { o.SkipChanges = true }) }

// AllowMismatch reads, with a warning, a manifest list that has fewer files than its snapshot counts, and a local data
// file whose size is not the committed one. Rows may be missing or changed then. Without it, the job fails.
//
// A file of the wrong size must have no deleted positions. Only sink.Replace writes to a table with such a manifest
// list. To correct its counts, read it with this option, and write its rows back.
func AllowMismatch() Option { return source.Own(func(o *options) { o.AllowMismatch = true }) }
