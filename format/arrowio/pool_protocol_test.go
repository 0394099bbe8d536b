package arrowio

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"reflect"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/exec"
)

// answerStream returns a stream with one batch, and a function that decodes such a stream.
func answerStream(t testing.TB) (stream []byte, decode func([]byte) error) {
	type row[V any] struct {
		Text   string
		Vector V
	}
	request, _ := exec.TypeOf(reflect.TypeFor[row[[]float64]]())
	answer, _ := exec.TypeOf(reflect.TypeFor[row[[2]float32]]())
	b := request.Codec().NewBuilder(memory.DefaultAllocator)
	b.Append(unsafe.Pointer(&[2]row[[]float64]{{"a", []float64{1, 2}}, {"b", nil}}), 2)
	stream, err := newProtocol(request, answer, nil, nil).Encode(b.Record())
	if err != nil {
		t.Fatal(err)
	}
	return stream, func(data []byte) error {
		p := newProtocol(request, answer, bufio.NewReader(bytes.NewReader(data)), func([]byte) {})
		rec, _, err := p.Decode(2)
		if d := answer.Codec().NewDecoder(); err == nil && d.Reset(rec) == nil {
			d.Read(answer.Make(2).First, 0, 2)
		}
		return err
	}
}

func TestDamagedAnswers(t *testing.T) {
	stream, decode := answerStream(t)
	if err := decode(stream); err != nil {
		t.Fatal(err)
	}
	refused := false
	for at := range stream {
		if decode(stream[:at]) == nil {
			t.Errorf("%d of %d bytes are an answer", at, len(stream))
		}
		huge := bytes.Clone(stream)
		copy(huge[at:], binary.LittleEndian.AppendUint64(nil, 1<<40))
		refused = errors.Is(decode(huge), errLargeAnswer) || refused
	}
	if !refused {
		t.Error("no length was too large")
	}
}

func FuzzAnswer(f *testing.F) {
	stream, decode := answerStream(f)
	f.Add(stream)
	f.Fuzz(func(t *testing.T, data []byte) { decode(data) })
}
