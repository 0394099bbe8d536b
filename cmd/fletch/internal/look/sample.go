package look

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/plan"
	"fletch/internal/probe"
)

const (
	// sampleBytes is the size of a sample's text. It comes from the beginnings of sampleFiles files, or from all of a small input.
	sampleBytes = 4 << 20
	sampleFiles = 16
	// maxShown is how many records a sample grows to, so that it includes those that Head shows.
	maxShown = 10_000
	// maxRejects is how many records that can't be read are skipped in one file.
	maxRejects = 1000
)

// part is the beginning of a file's records.
type part struct {
	batches  []arrow.Record
	rows     int
	stored   float64 // the bytes of the file that hold them
	complete bool    // the file ends with them
	rejected error   // why a record that was skipped can't be read
	err      error   // that ended it
}

// read returns at least so many rows and bytes of a file's text, if it has them. The file's head tells how well it is compressed.
func (in *Input) read(ctx context.Context, format probe.Format, record *probe.Column, h head, rows int, bytes int64) (p part) {
	fields := []arrow.Field{fieldOf(record, "value")}
	if !record.Scalar() {
		fields = fields[0].Type.(*arrow.StructType).Fields()
	}
	rejects := 0
	reader, err := format.Open(&probe.Request{
		Context: ctx, File: h.file, Schema: arrow.NewSchema(fields, nil), Scalar: record.Scalar(), Arrays: in.arrays,
		Reject: func(file string, offset int64, _ []byte, why error) (bool, error) {
			if rejects++; rejects == 1 && h.file.Blocks {
				p.rejected = fmt.Errorf("%s row %d: %w", file, offset+1, why)
			} else if rejects == 1 {
				p.rejected = fmt.Errorf("%s byte %d: %w", file, offset, why)
			}
			return rejects <= maxRejects, nil
		},
	})
	if err != nil {
		return part{err: err}
	}
	// The text may end with the last byte that is wanted, which only the next read tells.
	for p.rows < rows || bytes > 0 && reader.(exec.Measured).BytesRead() <= bytes {
		rec, err := reader.Next()
		if p.err = err; err != nil {
			break
		}
		p.batches, p.rows = append(p.batches, rec), p.rows+int(rec.NumRows())
	}
	if p.complete = p.err == io.EOF; p.complete { //nolint:errorlint // a wrapped io.EOF is damage
		p.stored, p.err = float64(h.file.Size), nil
	} else if bytes > 0 {
		p.stored = float64(reader.(exec.Measured).BytesRead()) * float64(h.stored) / float64(max(len(h.text), 1))
	}
	p.err = errors.Join(p.err, reader.Close())
	return p
}

// sample reads a sample, and notes what in it can't be read. That is an error if nothing else can. asText returns what reads a file before
// its types are known, or nil if it has no records.
func (in *Input) sample(ctx context.Context, asText func(head) (probe.Format, *probe.Column)) ([]part, error) {
	files, shown := in.files, min(in.config.Records, maxShown)
	if in.Bytes > sampleBytes || len(files) > in.maxFiles() {
		// Head reads the files in order, and should not meet a value that the types were not made for.
		first := min(shown, sampleFiles, len(files))
		files = slices.Concat(files[:first], spread(files[first:], sampleFiles))
	}
	share := sampleBytes / float64(max(sizeOf(files), 1))
	parts, err := each(files, func(f plan.FileRange) (part, error) {
		h, err := readHead(ctx, f, headBytes)
		format, record := asText(h)
		if err != nil || format == nil {
			return part{stored: float64(f.Size), complete: true}, err
		}
		rows := 1
		if f.Path == files[0].Path {
			rows += shown
		}
		return in.read(ctx, format, record, h, rows, int64(share*float64(f.Size))+1), context.Cause(ctx)
	})
	var failed, rejected error
	for _, p := range parts {
		in.Sampled, failed, rejected = in.Sampled+int64(p.rows), cmp.Or(failed, p.err), cmp.Or(rejected, p.rejected)
	}
	if first := cmp.Or(failed, rejected); first != nil && in.Sampled == 0 {
		return nil, fmt.Errorf("%w\n\nthe input was read as %s; --format names another format", first, titles[in.Format])
	}
	if in.Failure = skippedNote(rejected); failed != nil {
		in.Failure = fmt.Sprintf("A job fails at %v", failed)
	}
	return parts, err
}

// count sets the number of rows by that in a sample.
func (in *Input) count(parts []part) {
	stored, whole := 0.0, len(parts) == in.Files
	for _, p := range parts {
		stored, whole = stored+p.stored, whole && p.complete
	}
	if in.Rows = in.Sampled; !whole {
		in.estimate(stored)
	}
}

func skippedNote(why error) string {
	if why == nil {
		return ""
	}
	return fmt.Sprintf("Records that can't be read were skipped. They fail a job unless --max-failed-records allows them. One is at %v", why)
}
