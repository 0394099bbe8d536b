package parquetio

import (
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/exec"
)

// minSpillBytes is how much of its finished pages a writer keeps even if it is refused memory.
const minSpillBytes = 2 << 20

// columnBytes estimates what a task needs for each column besides its pages: statistics, the index, builders and spare capacity.
const columnBytes = 12 << 10

// SpillTo makes the writer an exec.Spiller. Without a task, it keeps a whole row group in memory.
func (w *writer) SpillTo(t *exec.Task) { w.task = t }

// account makes the task's share cover the columns, and spills finished pages if that is refused. It has no effect on the file. The writer
// leaves half of the share to the task's operators, because it can't release memory when they need it.
func (w *writer) account() error {
	if w.task == nil {
		return nil
	}
	share, pages, size := w.task.Share, 0, int64(len(w.shred.columns))*columnBytes
	if w.held == 0 && size > share.Sure()/2 { // fewer tasks write so many columns at a time
		if err := share.Borrow(w.task.Coroutine, size+2*openPagesBytes); err != nil {
			return err
		}
	}
	for _, c := range w.shred.columns {
		pages, size = pages+c.dictPage.held()+c.data.held(), size+int64(c.size()-c.dictPage.spilled-c.data.spilled)
	}
	share.Must(max(size-w.held, 0))
	share.Give(max(w.held-size, 0))
	if w.held = size; pages < minSpillBytes || size <= share.Sure()/2 && share.Take(0) {
		return nil
	}
	for _, c := range w.shred.columns {
		for _, l := range []*pageList{&c.dictPage, &c.data} {
			if l.held() <= pages/len(w.shred.columns)/4 { // these are at most half of all
				continue
			}
			if err := l.spill(w.task.Spill); err != nil {
				return err
			}
		}
	}
	return w.account()
}

// pageList is finished pages with their headers. The first ones may be spilled.
type pageList struct {
	runs    []exec.Run
	pages   [][]byte
	bytes   int // of all
	spilled int // bytes
}

func (l *pageList) add(page []byte) { l.pages, l.bytes = append(l.pages, page), l.bytes+len(page) }

// held returns the bytes in memory.
func (l *pageList) held() int { return l.bytes - l.spilled }

// spilledSchema is that of spilled pages. Each byte is a row.
var spilledSchema = arrow.NewSchema([]arrow.Field{{Name: "byte", Type: arrow.PrimitiveTypes.Uint8}}, nil)

// spill moves the pages in memory to a run.
func (l *pageList) spill(to exec.Spill) error {
	out, err := to.Create(spilledSchema)
	if err != nil {
		return err
	}
	for _, page := range l.pages {
		for b := range slices.Chunk(page, exec.BatchBytes) {
			data := array.NewData(arrow.PrimitiveTypes.Uint8, len(b), []*memory.Buffer{nil, memory.NewBufferBytes(b)}, nil, 0, 0)
			if err := out.Write(array.NewRecord(spilledSchema, []arrow.Array{array.NewUint8Data(data)}, int64(len(b)))); err != nil {
				return err
			}
		}
	}
	run, err := out.Close()
	if err == nil {
		l.runs, l.spilled, l.pages = append(l.runs, run), l.bytes, nil
	}
	return err
}

// write writes all pages. It may be called once.
func (l *pageList) write(out io.Writer) error {
	for _, run := range l.runs {
		if err := writeSpilled(out, run); err != nil {
			return err
		}
	}
	for _, page := range l.pages {
		if _, err := out.Write(page); err != nil {
			return err
		}
	}
	return nil
}

// writeSpilled writes the pages of a run, and deletes it.
func writeSpilled(out io.Writer, run exec.Run) error {
	src, err := run.Open()
	if err != nil {
		return err
	}
	defer run.Drop()
	defer src.Close()
	for left := run.Rows(); left > 0; {
		rec, err := src.Next()
		if err != nil {
			return err
		}
		left -= rec.NumRows()
		_, err = out.Write(rec.Column(0).(*array.Uint8).Uint8Values())
		if rec.Release(); err != nil {
			return err
		}
	}
	return nil
}
