package local

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/frame"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/terminal"
	"fletch/internal/driver/rerun"
	"fletch/report"
)

// Collect computes a dataset in this process, with the default configuration. It returns the records in the order of
// their parts. The sinks of the dataset's job are not written. It is meant for tests, and for programs whose results
// fit into memory. The warnings of its tasks go to slog's default logger. For its counters, see CollectReport.
func Collect[T any](ctx context.Context, in engine.Dataset[T]) ([]T, error) {
	return CollectWith(ctx, in, Config{})
}

// CollectWith is Collect with a configuration. Warnings go to config.Log if that is set.
func CollectWith[T any](ctx context.Context, in engine.Dataset[T], config Config) ([]T, error) {
	records, _, err := CollectReport(ctx, in, config)
	return records, err
}

// CollectReport is like CollectWith, but also returns the job's report, even after an error. So a test can check the
// counters and the warnings. The report covers only the operators that the dataset needs, and has no outputs.
func CollectReport[T any](ctx context.Context, in engine.Dataset[T], config Config) ([]T, report.Job, error) {
	codec, err := batch.CodecOf[T]()
	path := "mem:collect-" + rand.Text()
	var zoned *batch.RowCodec // the frames stay in this process, so they need no definitions of zones
	if err == nil {
		zoned = codec.Rows().WithZones()
	}
	job := engine.Only(in, engine.Sink[T]{
		Op: "Collect", Location: plan.Location{Path: path, Suffix: ".frames"}, Codec: zoned,
		Open: func(_ *engine.Task, w io.Writer) (engine.Writer, error) {
			return &frameWriter{w: w, encoder: frame.NewEncoder(codec.Schema())}, nil
		},
	})
	if err := cmp.Or(job.Err(), err); err != nil { // the job's error names the operator
		return nil, report.Job{}, err
	}
	var logged rerun.Warnings
	if config.Log != nil {
		config.warned = &logged
	}
	done, err := Run(ctx, job, config)
	done.Outputs = nil
	if err != nil {
		return nil, done, err
	}
	for _, text := range logged.Add(done.Warnings...) {
		cmp.Or(config.Log, slog.Default()).Warn(terminal.Line(text))
	}
	parts, ok := publish.MemParts(path)
	if !ok {
		return nil, done, errors.New("collect: the result is gone")
	}
	var out []T
	for _, part := range parts {
		if out, err = appendPart(out, codec, part); err != nil {
			return nil, done, fmt.Errorf("collect: %w", err)
		}
	}
	return out, done, nil
}

func appendPart[T any](out []T, codec *batch.Codec[T], part []byte) ([]T, error) {
	r := frame.NewReader(bytes.NewReader(part), codec.Schema())
	d := codec.NewDecoder()
	for {
		rec, err := r.Next()
		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if err != nil {
			return nil, err
		}
		err = d.Reset(rec)
		if err == nil {
			start := len(out)
			out = append(out, make([]T, d.Len())...)
			err = batch.Catch(func() { d.Read(out[start:], 0) })
		}
		rec.Release()
		if err != nil {
			return nil, err
		}
	}
}

// frameWriter writes batches as a stream of frames.
type frameWriter struct {
	w            io.Writer
	encoder      *frame.Encoder
	buf          []byte
	frames, rows int64
}

func (f *frameWriter) Write(rec arrow.Record) (err error) {
	if f.buf, err = f.encoder.Append(f.buf[:0], rec); err != nil {
		return err
	}
	f.frames++
	f.rows += rec.NumRows()
	_, err = f.w.Write(f.buf)
	return err
}

func (f *frameWriter) Close() error {
	_, err := f.w.Write(frame.AppendEnd(nil, f.frames, f.rows))
	return err
}
