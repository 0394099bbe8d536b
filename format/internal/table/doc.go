// Package table is what the formats iceberg and delta have in common. A Format reads its own metadata, and describes a Snapshot in the terms of
// this package: a Schema, and each File with its constants and its deletes. Read makes a source of that.
//
// The list step runs the format with a Scan, which prunes files, and encodes the rest into the job's splits (docs/format/tables.md). A task
// knows no format. It first turns all deletes of its split into one bitmap for each file. Then the reader of package parquetio reads the
// files through a projection of their schemas onto the table's, and skips the rows in the bitmaps.
//
// Anybody may have written the metadata, so sizes are limited, and a Store checks each location.
package table

import (
	"errors"

	"fletch/fault"
)

// Errorf returns an error that another try would not fix, such as one about damaged metadata or an unknown feature.
func Errorf(format string, args ...any) error {
	return fault.Permanentf(format, args...)
}

// Ignore returns nil in place of a harmless error.
func Ignore(err, harmless error) error {
	if errors.Is(err, harmless) {
		return nil
	}
	return err
}
