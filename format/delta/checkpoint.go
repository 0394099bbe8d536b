package delta

import (
	"cmp"
	"context"
	"io"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"golang.org/x/sync/errgroup"

	"fletch/format/internal/jsontext"
	"fletch/format/internal/table"
	"fletch/format/parquetio"
	"fletch/internal/base/data/batch"
	"fletch/internal/driver/probe"
)

// maxOpenParts is how many files of a checkpoint are read at once. Each may take probe.Share.
const maxOpenParts = 4

// checkpointRow has the columns that list a checkpoint's files. Its remove actions concern only VACUUM.
type checkpointRow struct {
	Add     *fileAction
	Sidecar *struct {
		Path        string
		SizeInBytes int64
	}
	Protocol *struct{ MinReaderVersion int64 }
}

// readCheckpoint visits the rows of some parts or sidecars one at a time, in any order. stats is the type as which to read add.stats_parsed, or nil.
func readCheckpoint[T any](ctx context.Context, store table.Store, parts []logFile, stats arrow.DataType, visit func(*T) error) error {
	var mu sync.Mutex
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(maxOpenParts)
	for _, f := range parts {
		reads.Go(func() error {
			p := partReader[T]{store: store, file: f, visit: func(row *T) error {
				mu.Lock()
				defer mu.Unlock()
				return visit(row)
			}}
			return p.read(ctx, stats)
		})
	}
	return reads.Wait()
}

// partReader reads one file of a checkpoint.
type partReader[T any] struct {
	store    table.Store
	file     logFile
	visit    func(*T) error
	visited  int  // rows
	rejected bool // a value did not fit its type
}

func (p *partReader[T]) read(ctx context.Context, stats arrow.DataType) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if strings.HasSuffix(p.file.location, ".json") {
		return readJSON(ctx, p.store, p.file, p.visit)
	}
	err := p.readParquet(ctx, stats)
	if p.rejected && stats != nil { // the statistics may have the types of a schema that was replaced since
		return p.readParquet(ctx, nil)
	}
	return err
}

// readParquet visits the rows that were not visited yet.
func (p *partReader[T]) readParquet(ctx context.Context, stats arrow.DataType) error {
	codec, err := batch.CodecOf[T]()
	if err != nil {
		return err
	}
	columns := codec.Schema().Fields()
	if stats != nil { // as a column of its own, so that the others still have the type T
		columns = append(columns, nullable("add", arrow.StructOf(nullable("stats_parsed", stats))))
	}
	request := &probe.Request{Context: ctx, Schema: arrow.NewSchema(columns, nil), Reject: p.reject}
	if request.File, err = p.store.File(p.file.location, p.file.size); err != nil {
		return err
	}
	in, err := probe.With(parquetio.Partial()).Open(request)
	if err != nil {
		return err
	}
	defer in.Close()
	for first := 0; ; {
		rec, err := in.Next()
		if err == io.EOF { //nolint:errorlint // see engine.Reader
			return nil
		} else if err != nil {
			return err
		}
		err = cmp.Or(p.visitBatch(codec, rec, p.visited-first), ctx.Err())
		first += int(rec.NumRows())
		if rec.Release(); err != nil {
			return p.file.explain(err)
		}
	}
}

func (p *partReader[T]) reject(_ string, row int64, _ []byte, why error) (bool, error) {
	p.rejected = true
	problem, _, _ := strings.Cut(why.Error(), ": ") // the rest is advice about the fields of a job
	return false, damaged("row %d: %s", row+1, problem)
}

func (p *partReader[T]) visitBatch(codec *batch.Codec[T], rec arrow.Record, from int) error {
	n, decoder := codec.Schema().NumFields(), codec.NewDecoder()
	typed := array.NewRecord(codec.Schema(), rec.Columns()[:n], rec.NumRows())
	defer typed.Release()
	if err := decoder.Reset(typed); err != nil {
		return err
	}
	var stats jsontext.Encoder
	if int(rec.NumCols()) > n {
		column := rec.Column(n).(*array.Struct).Field(0)
		stats = jsontext.Compile(nullable("", column.DataType()))
		stats.Reset(column)
	}
	for i := from; i < decoder.Len(); i++ {
		var row [1]T
		decoder.Read(row[:], i)
		if r, ok := any(&row[0]).(*checkpointRow); ok && stats != nil && r.Add != nil && r.Add.Stats == nil {
			if text, err := stats.Append(nil, i); err == nil { // JSON has no NaN
				r.Add.Stats = new(string(text))
			}
		}
		if err := p.visit(&row[0]); err != nil {
			return err
		}
		p.visited++
	}
	return nil
}

func nullable(name string, t arrow.DataType) arrow.Field {
	return arrow.Field{Name: name, Type: t, Nullable: true}
}
