package source_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"testing/fstest"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/batch"
	"fletch/engine/plan"
	"fletch/format/source"
	"fletch/local"
	"fletch/storage"
)

type settings struct{ width int }

// Option is an option of this format, or of package source.
type Option = source.OptionOf[settings]

// Width sets the length of a record.
func Width(n int) Option { return source.Own(func(s *settings) { s.width = n }) }

// Read returns the records of small files in which all records have the same length.
func Read(job *engine.Job, pattern string, options ...Option) engine.Dataset[string] {
	s := settings{width: 80}
	source.Configure(&s, options...)
	return engine.From(job, source.Apply(engine.Source[string]{
		Op:      "fixedio.Read",
		Input:   plan.Input{Patterns: []string{pattern}, Cut: plan.CutNever},
		Options: fmt.Sprint(s.width),
		Open: func(t *engine.Task, split plan.Split) (engine.Reader, error) {
			codec, err := batch.CodecOf[string]()
			if err != nil {
				return nil, err
			}
			return &reader{settings: s, task: t, files: split.Files, records: codec.NewBuilder(t.Allocator())}, nil
		},
	}, options...))
}

// reader returns one batch for each file.
type reader struct {
	settings
	task    *engine.Task
	files   []plan.FileRange
	path    string // of the last batch
	records *batch.Builder[string]
}

func (r *reader) Next() (arrow.Record, error) {
	if len(r.files) == 0 {
		return nil, io.EOF
	}
	in := r.files[0]
	r.files, r.path = r.files[1:], in.Path
	content := make([]byte, in.Size)
	err := r.task.Do(func() error {
		file, err := storage.OpenRange(r.task.Context(), in)
		if err != nil {
			return err
		}
		_, err = io.ReadFull(io.NewSectionReader(file, 0, in.Size), content)
		return errors.Join(err, file.Close()) // Close reports a file that has changed meanwhile
	})
	if err != nil {
		return nil, err
	}
	for record := range slices.Chunk(content, r.width) {
		if err := r.records.Append([]string{string(record)}); err != nil {
			return nil, err
		}
	}
	return r.records.Record(), nil
}

func (r *reader) Position(row int) string { return fmt.Sprintf("%s record %d", r.path, row+1) }

func (r *reader) Close() error {
	r.records.Release()
	return nil
}

// This format has one option of its own, and those that all formats share.
func ExampleApply() {
	dir, err := os.MkdirTemp("", "example")
	defer os.RemoveAll(dir)
	if err == nil {
		err = os.CopyFS(dir, fstest.MapFS{
			"north/year=2025/a": {Data: []byte("OSLTRD")},
			"north/year=2026/a": {Data: []byte("HELARN")},
			"south/year=2026/a": {Data: []byte("LIS")},
		})
	}
	if err != nil {
		panic(err)
	}
	airports := Read(engine.NewJob("example"), dir+"/north", Width(3), source.Also(dir+"/south"), source.InDirectories("year", "=", 2026))
	fmt.Println(local.Collect(context.Background(), airports))
	// Output: [HEL ARN LIS] <nil>
}
