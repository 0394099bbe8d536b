package steps

import (
	"context"
	"io"
	"slices"

	"fletch/engine/exec"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// specimenReaders are the sources that know provider.WithSpecimen. Others may run the job's own code.
var specimenReaders = []string{
	"arrowio.Read", "csvio.Read", "jsonio.Read", "parquetio.Read", "textio.Read", "textio.ReadLines",
}

// hasRecords reports whether a source would read a record from a file with a name and a decompressed text, if it had no
// conditions. If it can't tell, the answer is yes.
func (j *Job) hasRecords(ctx context.Context, source *plan.Node, name string, text []byte) bool {
	if len(text) == 0 {
		return false
	}
	if j.Program == nil || !slices.Contains(specimenReaders, source.Op) {
		return true
	}
	size := int64(len(text))
	file := plan.FileRange{Path: name, Length: size, Size: size}
	task := &exec.Task{Context: provider.WithSpecimen(ctx, text)}
	isEmpty := false
	err := j.Program.Guard(task, source.ID, func() error {
		reader, err := j.Program[source.ID].Open(task, plan.Split{Files: []plan.FileRange{file}})
		if err != nil {
			return err
		}
		isEmpty = endsWithoutRows(reader)
		return reader.Close()
	})
	return err != nil || !isEmpty
}

// endsWithoutRows reports whether a reader reaches its end without a row or an error.
func endsWithoutRows(reader exec.Source) bool {
	for {
		batch, err := reader.Next()
		if err != nil {
			return err == io.EOF //nolint:errorlint // a wrapped io.EOF means damage
		}
		rows := batch.NumRows()
		batch.Release()
		if rows > 0 {
			return false
		}
	}
}
