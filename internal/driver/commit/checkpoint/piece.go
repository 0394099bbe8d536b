package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/frame"
	"fletch/internal/base/data/zone"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// index is the value at the end of a piece, after its frames.
type index struct {
	Name     string `json:"name"`  // of the file
	Bytes    int64  `json:"bytes"` // of the rows, as plans measure them
	Reusable bool   `json:"reusable"`
	// Records is plan.Metrics.Records of the run that has made the piece. It is zero if it is not recorded.
	Records int64 `json:"records,omitempty"`
	// Ends has, for each frame, the offset and the number of rows at its end.
	Ends [][2]int64 `json:"ends"`
	// Columns are optional, because jobs don't read them.
	Columns []Column `json:"columns,omitempty"`
	// Checksums are those of the piece, of its forks, and of its stage's input, ranked: see plan.Checksums.Ranked. Only
	// those that a piece has are compared.
	Checksums plan.Checksums `json:"checksums,omitempty"`
	// Zones defines the time zones in the frames. A piece that has any has zonedFormat.
	Zones []byte `json:"zones,omitempty"`
}

// at returns the offset and the row at which a frame begins. It accepts the number after the last frame.
func (x *index) at(frame int) (offset, row int64) {
	if frame == 0 {
		return 0, 0
	}
	return x.Ends[frame-1][0], x.Ends[frame-1][1]
}

func (x *index) part() plan.Part {
	_, rows := x.at(len(x.Ends))
	return plan.Part{Name: x.Name, Rows: rows, Bytes: x.Bytes}
}

// PieceName returns how the names of the pieces for one partition of a checkpoint begin.
func PieceName(id, layout string, partition int) string {
	return fmt.Sprintf("%s%s.%s.%05d.", piecePrefix, id, layout, partition)
}

// LoopName returns how the name of a piece of a loop's state begins.
func LoopName(head, turn, ordinal int) string {
	return fmt.Sprintf("%s%d.%d.%05d.", loopPrefix, head, turn, ordinal)
}

// ExpireLoop removes the pieces that a loop has saved before a turn.
func (d Dir) ExpireLoop(ctx context.Context, head, turn int) error {
	own := fmt.Sprintf("%s%d.", loopPrefix, head)
	return d.remove(ctx, own, func(name string) bool {
		number, _, _ := strings.Cut(strings.TrimPrefix(name, own), ".")
		n, err := strconv.Atoi(number)
		return err == nil && n < turn
	})
}

// Pieces returns the names of all pieces of checkpoints, in order.
func (d Dir) Pieces(ctx context.Context) ([]string, error) {
	return d.list(ctx, piecePrefix, func(string) bool { return true })
}

// Writer writes one piece. Its owner calls Finish and Commit, or Discard.
type Writer struct {
	provider.FolderFile
	encoder *frame.Encoder
	index   index
	zones   zone.Set
	buf     []byte
}

// Create begins a piece with a new name.
func (d Dir) Create(name string, schema *arrow.Schema) (*Writer, error) {
	file, err := d.folder.Create(name)
	if err != nil {
		return nil, err
	}
	return &Writer{FolderFile: file, encoder: frame.NewEncoder(schema), index: index{Name: name, Columns: columnsOf(schema.Fields())}}, nil
}

// Add adds a batch whose rows have the given size.
func (w *Writer) Add(rec arrow.Record, rowBytes int64) (err error) {
	if w.buf, err = w.encoder.Append(w.buf[:0], rec); err != nil {
		return err
	}
	offset, row := w.index.at(len(w.index.Ends))
	w.index.Ends = append(w.index.Ends, [2]int64{offset + int64(len(w.buf)), row + rec.NumRows()})
	w.index.Bytes += rowBytes
	w.zones.AddBatch(rec)
	if _, err = w.Write(w.buf); cap(w.buf) > 2<<20 { // after a large record
		w.buf = nil
	}
	return err
}

// Finish ends the piece. reusable says that another run may take it in place of computing it from so many records.
func (w *Writer) Finish(reusable bool, records int64, checksums plan.Checksums) (plan.Part, error) {
	w.index.Checksums = checksums
	w.index.Reusable, w.index.Records, w.buf = reusable, records, nil
	version := format
	if len(w.zones) > 0 {
		version, w.index.Zones = zonedFormat, w.zones.AppendDefinitions(nil)
	}
	_, err := w.Write(appendValue(nil, version, &w.index))
	return w.index.part(), err
}

// Piece is an open piece.
type Piece struct {
	dir   Dir
	file  provider.File
	index index
	zones zone.Renumbering
}

// OpenPiece opens a piece, and checks that it is the one that was committed.
func (d Dir) OpenPiece(ctx context.Context, want plan.Part) (*Piece, error) {
	p, err := d.openPiece(ctx, want.Name)
	if err != nil {
		return nil, err
	}
	if is := p.index.part(); is.Rows != want.Rows || is.Bytes != want.Bytes {
		return nil, errors.Join(d.damaged(want.Name, fmt.Errorf("it has %d rows, %d were written", is.Rows, want.Rows)), p.Close())
	}
	return p, nil
}

func (d Dir) openPiece(ctx context.Context, name string) (*Piece, error) {
	file, err := d.open(ctx, name)
	if err != nil {
		return nil, err
	}
	p := &Piece{dir: d, file: file}
	end, err := readValue(d, file, file.Size(), name, &p.index)
	if err == nil && !p.index.describes(name, end) {
		err = d.damaged(name, errors.New("its index is that of another file"))
	}
	if err == nil && p.index.Zones != nil {
		if _, err = p.zones.Learn(p.index.Zones); err != nil {
			err = d.damaged(name, err)
		}
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return p, nil
}

// describes reports whether the index fits a file whose frames end at an offset.
func (x *index) describes(name string, end int64) bool {
	for i, e := range x.Ends {
		if offset, row := x.at(i); e[0] <= offset || e[0]-offset > frame.MaxBytes || e[1] <= row {
			return false
		}
	}
	offset, _ := x.at(len(x.Ends))
	return x.Name == name && offset == end && x.Bytes >= 0
}

// Close closes the file.
func (p *Piece) Close() error { return p.file.Close() }

// ReadBytes is how much of a piece Read returns at a time, unless one frame is larger.
const ReadBytes = 1 << 20

// Frames are some frames of a piece, not yet verified.
type Frames struct {
	piece       *Piece
	bytes       []byte
	next, end   int   // frames
	from, until int64 // the rows that are wanted
}

// Read returns frames with the first of the rows from to until-1, and the row with which the next call continues.
func (p *Piece) Read(from, until int64) (f Frames, next int64, err error) {
	ends := p.index.Ends
	f = Frames{piece: p, from: from, until: until}
	for f.next < len(ends)-1 && ends[f.next][1] <= from {
		f.next++
	}
	start, _ := p.index.at(f.next)
	for f.end = f.next + 1; f.end < len(ends) && ends[f.end-1][1] < until && ends[f.end][0]-start <= ReadBytes; {
		f.end++
	}
	end, next := p.index.at(f.end)
	f.bytes, err = p.dir.readAt(p.file, p.index.Name, start, end)
	return f, next, err
}

// Next returns the wanted rows of the next frame, or io.EOF. The caller owns the record, whose memory is never reused.
func (f *Frames) Next(schema *arrow.Schema) (arrow.Record, error) {
	if f.next == f.end {
		return nil, io.EOF
	}
	x := &f.piece.index
	start, first := x.at(f.next)
	end, last := x.at(f.next + 1)
	rec, err := frame.Decode(f.bytes[:end-start], schema)
	if err == nil && rec.NumRows() != last-first {
		rec.Release()
		err = errors.New("a frame has other rows than the index says")
	}
	if err != nil {
		return nil, f.piece.dir.damaged(x.Name, err)
	}
	rec = f.piece.zones.Apply(rec)
	if f.next, f.bytes = f.next+1, f.bytes[end-start:]; first >= f.from && last <= f.until {
		return rec, nil
	}
	defer rec.Release()
	return rec.NewSlice(max(f.from-first, 0), min(f.until, last)-first), nil
}

// Reused is a piece of an earlier run, and the number of records that it was computed from.
type Reused struct {
	plan.Part
	Records   int64
	Checksums plan.Checksums
}

// Reusable reads all of a piece, and reports whether it can be taken in place of computing it. It can't if one of its
// checksums differs from that in want. alive is called after each read.
func (d Dir) Reusable(
	ctx context.Context, name string, schema *arrow.Schema, want plan.Checksums, alive func(),
) (part Reused, ok bool, err error) {
	p, err := d.openPiece(ctx, name)
	if err == nil {
		defer p.Close()
		part = Reused{Part: p.index.part(), Records: p.index.Records, Checksums: p.index.Checksums}
		if _, differs := want.Conflict(part.Checksums); differs || !p.index.Reusable {
			return part, false, nil
		}
	}
	for row := int64(0); err == nil && row < part.Rows; alive() {
		var f Frames
		for f, row, err = p.Read(row, part.Rows); err == nil && f.next < f.end; {
			var rec arrow.Record
			if rec, err = f.Next(schema); err == nil {
				rec.Release()
				err = ctx.Err()
			}
		}
	}
	if errors.Is(err, plan.ErrDamaged) {
		return part, false, nil
	}
	return part, err == nil, err
}
