package arrowio

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/ipc"

	"fletch/engine/exec"
	"fletch/format/arrowio/internal/pool"
	"fletch/format/internal/arrowconv"
	"fletch/format/internal/input"
	"fletch/internal/base/data/arrowmeta"
)

// maxAnswerBytes limits the memory for decoding one answer. A stream has no size that its lengths could be compared with.
const maxAnswerBytes = 256 << 20

var errLargeAnswer = fmt.Errorf("a batch takes more than %d MiB: lower BatchRows", maxAnswerBytes>>20)

// protocol is the two Arrow streams of a pool's program. It reads answers with the decoder of files, because the library's trusts their lengths.
type protocol struct {
	exported *arrow.Schema // of requests
	encoded  bytes.Buffer
	encoder  *ipc.Writer

	loader
	answer *exec.Type
	output forward
	log    func([]byte)
}

func newProtocol(request, answer *exec.Type, output *bufio.Reader, log func([]byte)) pool.Protocol {
	p := &protocol{exported: arrowconv.ExportSchema(request.Schema()), answer: answer, output: forward{Reader: output}, log: log}
	p.encoder = ipc.NewWriter(&p.encoded, ipc.WithSchema(p.exported))
	p.storedFile = &storedFile{ReaderAt: &p.output, size: math.MaxInt64, alloc: &p.mem}
	p.mem.hold, p.dictionaries = input.NewHold(new(answerMemory)), map[int64]*dictionary{}
	return p
}

func (p *protocol) Encode(request arrow.Record) ([]byte, error) {
	rec, err := arrowconv.Export(request, p.exported)
	if err != nil {
		return nil, err
	}
	defer func() { p.encoded = bytes.Buffer{} }()
	err = p.encoder.Write(rec)
	return p.encoded.Bytes(), err
}

func (p *protocol) Decode(rows int) (rec arrow.Record, badRows []arrowconv.BadRow, err error) {
	p.mem.used = 0
	err = catchPanic(func() error {
		for rec == nil {
			m, err := p.next()
			switch {
			case err != nil:
			case m.end-m.body > maxAnswerBytes:
				err = errLargeAnswer
			case m.Kind == arrowmeta.OfSchema && p.columns == nil:
				err = p.match(m)
			case m.Kind == arrowmeta.OfDictionary && p.columns != nil:
				err = p.addDictionary(m, false)
			case m.Kind == arrowmeta.OfBatch && p.columns != nil:
				rec, badRows, err = p.records(m, rows)
			default:
				err = errors.New("it is not one Arrow stream: write one schema, and then all batches")
			}
			if err == nil {
				err = p.output.skipTo(m.end)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	if p.mem.missing > 0 {
		err = errLargeAnswer
	}
	return rec, badRows, err
}

// next reads the head of the next message. Text before the stream is logged: no UTF-8 has the byte with which messages begin. Later text
// is an error, because a thread that prints within a message would change its values unnoticed.
func (p *protocol) next() (*message, error) {
	for {
		head, err := p.output.Peek(1)
		if err != nil {
			return nil, err
		}
		if head[0] == continuation[0] {
			return p.message(p.output.at)
		}
		text, _ := p.output.Peek(p.output.Buffered()) //nolint:errcheck // it has these bytes
		if text, _, _ = bytes.Cut(text, []byte(continuation[:1])); p.columns != nil {
			return nil, fmt.Errorf("it has the text %.80q between its batches: print to standard error instead of standard output", text)
		}
		p.log(text)
		if _, err := p.output.Discard(len(text)); err != nil {
			return nil, err
		}
	}
}

// match finds the answer's fields in a schema. Unlike a file, it may lack none: a misspelled name would leave a slice empty.
func (p *protocol) match(m *message) error {
	p.columns = (&schemaReader{version: m.Version}).read(m.Header)
	names, fields := p.columns.names, p.answer.Schema().Fields()
	if len(names) == 1 && p.answer.Codec().Scalar() {
		names = []string{fields[0].Name}
	}
	for _, f := range fields {
		if !arrowconv.Has(names, f.Name) {
			return fmt.Errorf("it must have one column %s, but has these: %.200s", f.Name, strings.Join(names, ", "))
		}
	}
	return p.choose(names, p.answer.Schema())
}

func (p *protocol) records(m *message, rows int) (arrow.Record, []arrowconv.BadRow, error) {
	if n := m.Header.GetInt64Slot(arrowmeta.SlotBatchRows, 0); n != int64(rows) {
		return nil, nil, fmt.Errorf("it has %d rows for %d requests: answer each batch with one batch, which has a row for each request; "+
			"a row can have a null or a list", n, rows)
	}
	columns, err := p.arrays(m, m.Header, p.columns.columns, p.places)
	if err != nil {
		return nil, nil, err
	}
	for i, f := range arrowconv.ExportSchema(p.answer.Schema()).Fields() {
		round(columns[i], f.Type)
	}
	return arrowconv.Record(columns, rows, p.answer.Schema(), &p.mem)
}

// round rounds doubles, also in lists, so that they fit a field of float32. NumPy returns doubles whenever a float32 meets an int64.
func round(column arrow.Array, field arrow.DataType) {
	switch column := column.(type) {
	case array.ListLike:
		if list, ok := field.(arrow.ListLikeType); ok {
			round(column.ListValues(), list.Elem())
		}
	case *array.Float64:
		for i, values := 0, column.Float64Values(); i < len(values) && field.ID() == arrow.FLOAT32; i++ {
			values[i] = float64(float32(values[i]))
		}
	}
}

// forward is a stream as a file whose parts are read in their order.
type forward struct {
	*bufio.Reader
	at int64
}

func (f *forward) ReadAt(buf []byte, at int64) (int, error) {
	if err := f.skipTo(at); err != nil {
		return 0, err
	}
	n, err := io.ReadFull(f, buf)
	f.at += int64(n)
	return n, err
}

func (f *forward) skipTo(at int64) error {
	n, err := f.Discard(int(at - f.at))
	f.at += int64(n)
	return err
}

// answerMemory grants maxAnswerBytes. The pool charges an answer to its task once it is decoded.
type answerMemory struct{ held int64 }

func (m *answerMemory) TryHold(n int64) bool {
	if n > maxAnswerBytes-m.held {
		return false
	}
	m.held += n
	return true
}

func (*answerMemory) Hold(int64) error { return errLargeAnswer }
func (m *answerMemory) Drop(n int64)   { m.held -= n }
