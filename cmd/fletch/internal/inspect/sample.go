package inspect

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/format/textio"
	"fletch/internal/base/files/content"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

const (
	// sampleBytes is the size of a sample's text. It comes from the beginnings of sampleFiles files, or from all of a small input.
	sampleBytes = 4 << 20
	sampleFiles = 16
	// maxShown is how many records a sample grows to, so that it includes those that Head shows.
	maxShown = 100_000
	// maxRejects is how many records that can't be read are skipped in one file.
	maxRejects = 1000
)

// part is the beginning of a file's records.
type part struct {
	batches  []arrow.Record
	rows     int
	stored   float64 // the bytes of the file that hold them
	complete bool    // the file ends with them
	rejects  int     // the number of records that were skipped
	escapes  bool    // see probe.Request.Escapes
	notUTF8  bool    // the file's head is not valid UTF-8
	rejected error   // why a record that was skipped can't be read
	damage   error   // found after them, so they may be garbled
	err      error   // that ended it
}

// read returns at least so many rows and bytes of a file's text, if it has them. The file's head tells how well it is compressed.
func (in *Input) read(ctx context.Context, format probe.Format, record *probe.Column, h head, rows int, bytes int64) (p part) {
	fields := []arrow.Field{fieldOf(record, "value")}
	if !record.Scalar() {
		fields = fields[0].Type.(*arrow.StructType).Fields()
	}
	request := &probe.Request{
		Context: ctx, File: h.file, Schema: arrow.NewSchema(fields, nil), Scalar: record.Scalar(), Arrays: in.arrays,
		Reject: func(file string, offset int64, _ []byte, why error) (bool, error) {
			if p.rejects++; p.rejects == 1 && h.file.Blocks {
				p.rejected = fmt.Errorf("%s row %d: %w", file, offset+1, why)
			} else if p.rejects == 1 {
				p.rejected = fmt.Errorf("%s byte %d: %w", file, offset, why)
			}
			return p.rejects <= maxRejects, nil
		},
	}
	reader, err := format.Open(request)
	if err != nil {
		return part{err: err}
	}
	measured, _ := reader.(exec.Measured) // all readers of text are
	// The text may end with the last byte that is wanted, which only the next read tells.
	for p.rows < rows || bytes > 0 && measured.BytesRead() <= bytes {
		rec, err := reader.Next()
		if p.err = err; err != nil {
			break
		}
		p.batches, p.rows = append(p.batches, rec), p.rows+int(rec.NumRows())
	}
	if in.isSpoolEnd(p.err) {
		p.err = nil
	}
	if p.complete = p.err == io.EOF; p.complete { //nolint:errorlint // a wrapped io.EOF is damage
		p.stored, p.err = float64(h.file.Size), nil
	} else if bytes > 0 {
		p.stored = float64(measured.BytesRead()) * float64(h.stored) / float64(max(len(h.text), 1))
	}
	p.err = errors.Join(p.err, reader.Close())
	if !p.complete && !h.file.Blocks {
		p.checkRest(ctx, h.file, measured.BytesRead())
	}
	p.escapes = request.Escapes
	return p
}

// checkRest looks at the checksum of a compressed file of which so much text was read, if its end is near.
func (p *part) checkRest(ctx context.Context, f plan.FileRange, read int64) {
	const nearStoredBytes, nearTextBytes = 1 << 20, 16 << 20
	if magic, err := readMagic(ctx, f); err != nil || content.CompressionOf(magic) == content.Uncompressed {
		return
	}
	if f.Size-int64(p.stored) <= nearStoredBytes {
		_, _, err := probe.With[textio.Option]().Head(ctx, f, int(read)+nearTextBytes)
		if d := exec.DamageOf(err); d != nil && d.Offset <= read && !errors.Is(err, io.ErrUnexpectedEOF) {
			p.damage = fmt.Errorf("%w; its earlier records may be garbled", err)
		}
	} else if p.rejected != nil && p.err == nil {
		p.rejected = fmt.Errorf("%w (or the compressed file is damaged: its end was not checked)", advise(p.rejected))
	}
}

// textReader returns what reads a file before its types are known, or nil if it has no records.
type textReader func(head) (probe.Format, *probe.Column)

// sample reads a sample of files without headers, and accepts it.
func (in *Input) sample(ctx context.Context, asText textReader) ([]part, error) {
	parts, err := in.readSample(ctx, 0, asText)
	if err != nil {
		return nil, err
	}
	return parts, in.accept(parts)
}

// readSample reads a sample of files that each begin with so many rows that are not records.
func (in *Input) readSample(ctx context.Context, headers int, asText textReader) ([]part, error) {
	files, shown := in.files, min(in.config.Records, maxShown)
	if in.Bytes > sampleBytes || len(files) > in.maxFiles() {
		first := min(shown, sampleFiles, len(files))
		files = slices.Concat(files[:first], spread(files[first:], sampleFiles))
	}
	share := sampleBytes / float64(max(sizeOf(files), 1))
	read := func(f plan.FileRange, records int) (part, error) {
		h, err := readHead(ctx, f, headBytes)
		format, record := asText(h)
		if err != nil || format == nil {
			return part{stored: float64(f.Size), complete: true}, err
		}
		p := in.read(ctx, format, record, h, headers+records, int64(share*float64(f.Size))+1)
		p.notUTF8 = !utf8.Valid(h.text[:bytes.LastIndexByte(h.text, '\n')+1])
		return p, context.Cause(ctx)
	}
	parts, err := listing.Each(files, sampleFiles, func(f plan.FileRange) (part, error) { return read(f, 1) })
	// Head reads the files in order, and must not meet a value or a column that the types were not made for.
	for i := 0; i < len(in.files) && shown > 0 && err == nil; i++ {
		f := in.files[i]
		at := slices.IndexFunc(files, func(sampled plan.FileRange) bool { return sampled.Path == f.Path })
		if at < 0 {
			at, parts = len(parts), append(parts, part{})
		}
		if p := &parts[at]; !p.complete && p.err == nil && p.rows < headers+shown {
			*p, err = read(f, shown)
		}
		shown -= max(parts[at].rows-headers, 0)
	}
	return parts, err
}

// failures returns how many records and files of a sample can't be read.
func failures(parts []part) (n int) {
	for _, p := range parts {
		if n += p.rejects; p.err != nil {
			n++
		}
	}
	return n
}

// accept notes what in a sample can't be read. That is an error if nothing else can.
func (in *Input) accept(parts []part) error {
	var damage, failed, rejected error
	for _, p := range parts {
		damage = cmp.Or(damage, p.damage)
		in.Sampled, failed, rejected = in.Sampled+int64(p.rows), cmp.Or(failed, p.err), cmp.Or(rejected, p.rejected)
	}
	if first := cmp.Or(failed, rejected); first != nil && in.Sampled == 0 {
		const advice = "%w\n\nthe input was read as %s; --format names another format"
		return cmp.Or(damage, fmt.Errorf(advice, first, titles[in.Format]))
	}
	if in.Format != WARC && slices.ContainsFunc(parts, func(p part) bool { return p.notUTF8 }) {
		in.note("The text is not UTF-8. To convert it, name its encoding, as in --encoding windows-1252.")
	}
	failed = cmp.Or(damage, failed)
	if in.Failure = skippedNote(rejected); failed != nil {
		in.Failure = failureNote(failed)
	}
	return nil
}

// count sets the number of rows by that in a sample.
func (in *Input) count(parts []part) {
	stored, whole := 0.0, len(parts) == in.Files
	for _, p := range parts {
		stored, whole = stored+p.stored, whole && p.complete
	}
	if in.Rows = in.Sampled; in.unended {
		in.Estimated = true
	} else if !whole {
		in.estimate(stored)
	}
}

func skippedNote(why error) string {
	if why == nil {
		return ""
	}
	return fmt.Sprintf("Records that can't be read were skipped. They fail a job that does not quarantine them. One is at %v", advise(why))
}

func failureNote(why error) string { return fmt.Sprintf("A job fails at %v", advise(why)) }
