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
	"fletch/format/textio"
	"fletch/internal/probe"
	"fletch/internal/units"
	"fletch/storage/content"
)

const (
	// sampleBytes is the size of a sample's text. It comes from up to maxPlaces places, because the beginning of an input often differs
	// from the rest.
	sampleBytes   = 4 << 20
	maxPlaces     = 16
	minPlaceBytes = 64 << 10
	// maxRejects is how many records that can't be read are skipped in one place.
	maxRejects = 1000
)

// place is a part of a sample.
type place struct {
	file    plan.FileRange
	bytes   int64 // it ends after this much text,
	records int   // and at least this many records

	head     head
	batches  []arrow.Record
	rows     int64
	stored   float64 // the bytes of the file that were read
	complete bool    // all of the file was
	rejects  rejects
	err      error // that ended it
}

// opener returns the format and the request that read a file as text, or nil if it has no records.
type opener func(h head) (probe.Format, *probe.Request)

// sample reads a sample, and counts or estimates the rows by it. The first place of each file comes before the others.
func (in *Input) sample(ctx context.Context, open opener, divisible func(head) bool) ([]*place, error) {
	files := in.files
	if in.Bytes > sampleBytes || len(files) > in.limits().files {
		files = spread(files, maxPlaces)
	}
	var size int64
	for _, f := range files {
		size += f.Size
	}
	byFile, err := each(files, func(f plan.FileRange) ([]*place, error) {
		share := int64(float64(sampleBytes) * float64(f.Size) / float64(max(size, 1)))
		return in.sampleFile(ctx, f, max(share, 1), max(maxPlaces/2/len(files), 1), open, divisible)
	})
	if err != nil {
		return nil, err
	}
	places := slices.Concat(byFile...)
	if err := in.count(places); err != nil {
		return nil, err
	}
	// Head reads the files in order, and must not meet a value that the types were not made for. One row of each may be a header.
	if missing := in.config.Records; in.Estimated && places[0].rows <= int64(missing) {
		for i := 0; missing > 0 && i < len(in.files); i++ {
			p := &place{file: in.files[i], records: missing + 1}
			if p.head, err = readHead(ctx, p.file, headBytes); err != nil {
				return nil, err
			}
			p.read(ctx, open)
			places, missing = append(places, p), missing-max(int(p.rows)-1, 0)
		}
	}
	return places, context.Cause(ctx)
}

// sampleFile reads about so many bytes of a file's text, in n places if the file can be read from any line on.
func (in *Input) sampleFile(ctx context.Context, f plan.FileRange, bytes int64, n int, open opener, divisible func(head) bool) ([]*place, error) {
	const maxRatio = 64 // of compression; without a limit, each of many small files would take the memory of a large one
	h, err := readHead(ctx, f, int(min(f.Size+1, headBytes/maxRatio))*maxRatio)
	if err != nil {
		return nil, err
	}
	plain := h.stored == int64(len(h.text)) && !f.Whole && !content.NamedCompressed(f.Path)
	divided := plain && f.Size > max(bytes, minPlaceBytes) && divisible(h)
	if !divided {
		n = 1
	}
	places := make([]*place, n)
	for i := range places {
		p := &place{file: f, head: h, bytes: bytes / int64(n), records: 1}
		if divided {
			p.bytes = max(p.bytes, minPlaceBytes)
			p.file.Offset, p.file.Length, p.file.Plain = (f.Size-p.bytes)/int64(max(n-1, 1))*int64(i), p.bytes, true
		}
		places[i] = p
	}
	return each(places, func(p *place) (*place, error) {
		p.read(ctx, open)
		return p, nil
	})
}

// read fills in what the place has.
func (p *place) read(ctx context.Context, open opener) {
	format, request := open(p.head)
	if request == nil {
		p.stored, p.complete = float64(p.file.Size), true
		return
	}
	request.Context, request.File, request.Sampled, request.Reject = ctx, p.file, p.file.Offset > 0, p.rejects.add
	reader, err := format.Open(request)
	if p.err = err; err != nil {
		return
	}
	measured := reader.(exec.Measured)
	// The text may end with the last byte that is wanted, which only the next read tells.
	for p.err == nil && (measured.BytesRead() <= p.bytes || p.rows < int64(p.records)) {
		var rec arrow.Record
		if rec, p.err = reader.Next(); p.err == nil {
			p.batches, p.rows = append(p.batches, rec), p.rows+rec.NumRows()
		}
	}
	p.stored = float64(measured.BytesRead()) * float64(p.head.stored) / float64(max(len(p.head.text), 1))
	if p.err == io.EOF { //nolint:errorlint // a wrapped io.EOF is damage
		p.stored, p.complete, p.err = float64(p.file.Length), p.file.Length == p.file.Size, nil
	}
	p.err, p.head = errors.Join(p.err, reader.Close()), head{}
}

// count sets the number of rows, and notes what could not be read. That is an error if nothing else could.
func (in *Input) count(places []*place) error {
	var stored float64
	var failed error
	var bad rejects
	complete := 0
	for _, p := range places {
		in.Sampled, stored = in.Sampled+p.rows, stored+p.stored
		if p.complete {
			complete++
		}
		if p.file.Offset == 0 { // elsewhere, it is a guess where records begin
			failed, bad = cmp.Or(failed, p.err), append(bad, p.rejects...)
		}
	}
	if in.Sampled == 0 && failed == nil && len(bad) > 0 {
		failed = errors.New(bad[0].describe(in.Format))
	}
	switch {
	case failed != nil && in.Sampled == 0:
		return fmt.Errorf("%w\n\nthe input was read as %s; --format names another format", failed, titles[in.Format])
	case failed != nil:
		in.Failure = fmt.Sprintf("A job fails at %v", failed)
	case len(bad) > 0:
		in.Failure = bad.note(in.Format)
	}
	if in.Rows, in.Estimated = in.Sampled, complete < len(in.files); in.Estimated {
		in.Rows = max(int64(float64(in.Sampled)*float64(in.Bytes)/max(stored, 1)), in.Sampled)
	}
	return nil
}

// countLines samples text, whose records need no inference.
func (in *Input) countLines(ctx context.Context) error {
	in.Record, in.reader = &Column{Name: "line", Type: stringType}, probe.With[textio.Option]()
	in.config.Records = 0
	_, err := in.sample(ctx, func(head) (probe.Format, *probe.Request) { return in.reader, &probe.Request{} }, func(head) bool { return true })
	in.Sampled = 0
	return err
}

// reject is a record that can't be read.
type reject struct {
	file   string
	offset int64
	why    string
}

func (r reject) describe(format string) string {
	if format == Parquet || format == Arrow {
		return fmt.Sprintf("%s row %d: %s", r.file, r.offset+1, r.why)
	}
	return fmt.Sprintf("%s byte %d: %s", r.file, r.offset, r.why)
}

type rejects []reject

func (r *rejects) add(file string, offset int64, _ []byte, why error) (quarantined bool, err error) {
	*r = append(*r, reject{file, offset, why.Error()})
	return len(*r) <= maxRejects, nil
}

func (r rejects) note(format string) string {
	return fmt.Sprintf("%s could not be read. A job fails there unless --max-failed-records allows it: %s", units.Plural(len(r), "record"), r[0].describe(format))
}
