package backend

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"os"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/local"
)

// JSONLines encodes one value on each line.
func JSONLines[T any](values []T) []byte {
	var b bytes.Buffer
	for _, v := range values {
		check(json.NewEncoder(&b).Encode(v))
	}
	return b.Bytes()
}

// Gzip compresses the content of a file.
func Gzip(content []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	must(w.Write(content))
	check(w.Close())
	return b.Bytes()
}

// record is a row in a table's data file, which lacks the partition column.
type record struct {
	ID, Version, Night int64
	Note               string
}

// decoded has the records of Parquet files, by content. The same few files recur in many histories.
var decoded = map[string][]record{}

const maxDecoded = 50_000

// decodeParquet reads a file with a job outside the simulation. Other tests compare that reader with other engines.
func decodeParquet(content []byte) ([]record, error) {
	if records, ok := decoded[string(content)]; ok {
		return records, nil
	}
	f := must(os.CreateTemp("", "runsim-*.parquet"))
	defer func() { check(os.Remove(f.Name())) }()
	must(f.Write(content))
	check(f.Close())
	records, err := local.Collect(context.Background(), parquetio.Read[record](engine.NewJob("decode"), f.Name()))
	if err != nil {
		return nil, err
	}
	if len(decoded) == maxDecoded {
		clear(decoded)
	}
	decoded[string(content)] = records
	return records, nil
}
