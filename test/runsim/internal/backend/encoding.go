package backend

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
	"fletch/internal/driver/probe"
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
	compressor.Reset(&b)
	must(compressor.Write(content))
	check(compressor.Close())
	return b.Bytes()
}

var compressor = gzip.NewWriter(nil)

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

// decodeParquet reads a file as a job would, outside the simulation. Other tests compare that reader with other engines.
var decodeParquet = memoized(ofManyHistories, func(content []byte) ([]record, error) {
	const name = "/file.parquet"
	defer vfs.Use(memfs.New(time.Now).Process(nil))()
	check(vfs.WriteFile(name, content, 0o666))
	size, codec := int64(len(content)), must(batch.CodecOf[record]())
	r, err := probe.With[parquetio.Option]().Open(&probe.Request{
		Context: context.Background(),
		File:    plan.FileRange{Path: name, Length: size, Size: size},
		Schema:  codec.Schema(),
		Reject:  func(_ string, _ int64, _ []byte, why error) (bool, error) { return false, why },
	})
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return readAll(r, codec.NewDecoder())
})

func readAll(r engine.Reader, d *batch.Decoder[record]) (records []record, _ error) {
	for {
		columns, err := r.Next()
		if errors.Is(err, io.EOF) {
			return records, nil
		} else if err != nil {
			return nil, err
		}
		check(d.Reset(columns))
		next := make([]record, d.Len())
		d.Read(next, 0)
		records = append(records, next...)
		columns.Release()
	}
}

// encodeParquet makes a file with one record from its ID, in decimal.
var encodeParquet = memoized(ofManyHistories, func(id []byte) ([]byte, error) {
	dir := must(os.MkdirTemp("", "runsim-"))
	defer func() { check(os.RemoveAll(dir)) }()
	job := engine.NewJob("encode")
	parquetio.Write(engine.FromSlice(job, []record{{ID: must(strconv.ParseInt(string(id), 10, 64))}}), dir+"/out")
	must(local.Run(context.Background(), job, local.Config{}))
	return os.ReadFile(must(filepath.Glob(dir + "/out/*.parquet"))[0])
})
