package publish_test

import (
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/provider"
)

// TestUnknownStore sees that a program without access to a store says how to get it.
func TestUnknownStore(t *testing.T) {
	for name, words := range map[string]string{
		"s3://bucket/a":    `run the job with fletch run, or add import _ "fletch/storage/s3" to it and run go mod tidy`,
		"s3a://bucket/a":   "Fletch does not know s3a://: write s3://bucket/dir",
		"GS://bucket/a":    "write gs://bucket/dir",
		"ftp://host/a.csv": "Fletch does not know ftp://: name a path, or copy the data to an object store",
	} {
		_, err := provider.Open(t.Context(), name)
		faulttest.Want(t, err, fault.Permanent, "input "+name, words)
	}
	_, err := listing.Splits(t.Context(), []string{"abfss://data@shop.dfs.core.windows.net/a"})
	faulttest.Want(t, err, fault.Permanent, "write az://container/dir?account=NAME")
}
