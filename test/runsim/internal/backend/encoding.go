package backend

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"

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
	ID      int64  `fletch:"id"`
	Version int64  `fletch:"version"`
	File    int64  `fletch:"file"`
	Origin  int    `fletch:"origin"`
	Try     int    `fletch:"try"`
	Code    int    `fletch:"code"`
	Run     string `fletch:"run"`
}

// memoized returns a decoder that remembers its results, which callers must not change. The oracle reads the same files
// after each command, and some recur in many histories.
func memoized[T any](capacity int, decode func([]byte) (T, error)) func([]byte) (T, error) {
	results := map[string]T{}
	return func(content []byte) (T, error) {
		if result, ok := results[string(content)]; ok {
			return result, nil
		}
		if len(results) == capacity {
			clear(results)
		}
		result, err := decode(content)
		if err == nil {
			results[string(content)] = result
		}
		return result, err
	}
}

// The capacities for the files of one history, and of many.
const ofOneHistory, ofManyHistories = 200, 5000

func decodeJSONLines[T any](content []byte) (values []T, _ error) {
	for line := range bytes.Lines(content) {
		var value T
		if err := json.Unmarshal(line, &value); err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}

// decodeParquet reads a file with a job outside the simulation. Other tests compare that reader with other engines.
var decodeParquet = memoized(ofManyHistories, func(content []byte) ([]record, error) {
	f := must(os.CreateTemp("", "runsim-*.parquet"))
	defer func() { check(os.Remove(f.Name())) }()
	must(f.Write(content))
	check(f.Close())
	return local.Collect(context.Background(), parquetio.Read[record](engine.NewJob("decode"), f.Name()))
})

// encodeParquet makes a file with one record from its ID, in decimal.
var encodeParquet = memoized(ofManyHistories, func(id []byte) ([]byte, error) {
	dir := must(os.MkdirTemp("", "runsim-"))
	defer func() { check(os.RemoveAll(dir)) }()
	job := engine.NewJob("encode")
	parquetio.Write(engine.FromSlice(job, []record{{ID: must(strconv.ParseInt(string(id), 10, 64))}}), dir+"/out")
	must(local.Run(context.Background(), job, local.Config{}))
	return os.ReadFile(must(filepath.Glob(dir + "/out/*.parquet"))[0])
})
