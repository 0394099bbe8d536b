package tablesink

import (
	"encoding/json"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/internal/base/files/provider"
)

// transfer takes what the routers have shuffled, in batches whose rows have the same label. Its receipt names a file that lists the data
// files: its own, and those of the routers.
type transfer struct {
	*output
	err     error // of opening the output, which is then nil
	current *fileWriter
}

func (x *transfer) Write(rec arrow.Record, _ []uint32) error {
	if x.err != nil {
		return x.err
	}
	label := rec.Column(0).(*array.String).Value(0)
	if list, ok := strings.CutPrefix(label, filesIn); ok {
		var files []File
		err := json.Unmarshal([]byte(list), &files)
		x.files = append(x.files, files...)
		return err
	}
	if key := label[len(rowOf):]; x.current == nil || x.current.key != key {
		if err := x.closeAll(); err != nil {
			return err
		}
		x.current = x.writerOf(strings.Clone(key))
	}
	rows := array.NewRecord(x.records, rec.Columns()[1:], rec.NumRows())
	defer rows.Release()
	return x.current.write(rows)
}

func (x *transfer) Finish(needed bool) (receipt string, err error) {
	if x.err != nil {
		return "", x.err
	}
	defer x.Stop()
	if err := x.finish(); err != nil || len(x.files) == 0 && !needed {
		return "", err
	}
	list, err := receiptOf(x.files, provider.MaxValueBytes)
	if err != nil {
		return "", err
	}
	name := x.staging.newName("")
	return name, x.task.Do(func() error { return x.staging.side.Put(x.ctx, name, list) })
}

// receiptOf encodes a list of files. It takes the statistics from as many as necessary for the commit to load it.
func receiptOf(files []File, maxBytes int) ([]byte, error) {
	for kept := len(files); ; kept /= 2 {
		for i := kept; i < len(files); i++ {
			files[i].Columns = nil
		}
		if list, err := json.Marshal(files); err != nil || len(list) <= maxBytes || kept == 0 {
			return list, err
		}
	}
}

// Staged returns the totals for the job's summary.
func (x *transfer) Staged() (files int, rows, bytes int64) {
	for _, f := range x.files {
		rows, bytes = rows+f.Rows, bytes+f.Size
	}
	return len(x.files), rows, bytes
}

func (x *transfer) Stop() {
	if x.err == nil {
		x.output.Stop()
	}
}
