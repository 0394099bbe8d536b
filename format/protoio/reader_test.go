package protoio

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/typepb"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/input/inputtest"
	"fletch/format/internal/lines"
	"fletch/internal/base/files/content"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// outcome is what a reader makes of a file. It is the reader's task, and quarantines every bad message.
type outcome struct {
	messages []string
	offsets  []int64
	rejected []int64
	err      error // nil at the end of the file
}

func (*outcome) Alive() {}

func (o *outcome) Reject(_ string, offset int64, _ []byte, _ error) (bool, error) {
	o.rejected = append(o.rejected, offset)
	return true, nil
}

func scan(t testing.TB, file []byte, chunk, maxBytes int, memory *inputtest.Memory) (o outcome) {
	t.Helper()
	wire, err := newWireForm(reflect.TypeFor[*typepb.Field]())
	if err != nil {
		t.Fatal(err)
	}
	config := lines.Config{
		Context: t.Context(), Chunk: chunk, MaxLine: maxBytes, Memory: memory, Start: probe.Lazily[lines.Block],
	}
	files := []plan.FileRange{storagetest.Put("messages", file)}
	trustsNone := func(plan.FileRange) (bool, error) { return false, nil }
	r := newReader(&o, wire, newScanner(files, config, wire.descriptor, trustsNone))
	for o.err == nil {
		rec, err := r.Next()
		for row := 0; err == nil && row < int(rec.NumRows()); row++ {
			o.messages = append(o.messages, rec.Column(0).(*array.String).Value(row))
			o.offsets = append(o.offsets, r.offsets[row])
		}
		o.err = err
	}
	if err := r.Close(); err != nil || memory.Used() != 0 {
		t.Fatalf("%d bytes are held after Close, error %v", memory.Used(), err)
	}
	if o.err == io.EOF {
		o.err = nil
	}
	return o
}

// sample returns a file, and the offsets of its messages and of its end.
func sample(t testing.TB, n int) (file []byte, offsets []int64) {
	t.Helper()
	for i := range n {
		name := strings.Repeat("name ", i*7%31)
		data, err := proto.Marshal(&typepb.Field{Number: int32(i + 1), Name: name, Packed: true})
		if err != nil {
			t.Fatal(err)
		}
		offsets = append(offsets, int64(len(file)))
		file = protowire.AppendBytes(file, data)
	}
	return file, append(offsets, int64(len(file)))
}

func TestTruncationAtEveryByte(t *testing.T) {
	file, offsets := sample(t, 12)
	for size := range int64(len(file)) {
		whole, isBetween := slices.BinarySearch(offsets, size)
		if !isBetween {
			whole--
		}
		o := scan(t, file[:size], 7, 1000, inputtest.Ample())
		damage := exec.DamageOf(o.err)
		isReported := isBetween && o.err == nil || !isBetween && damage != nil && damage.Offset == offsets[whole]
		if !isReported || !slices.Equal(o.offsets, offsets[:whole]) || len(o.rejected) > 0 {
			t.Fatalf("%d bytes: messages at %v, rejected %v, error %v", size, o.offsets, o.rejected, o.err)
		}
	}
}

// Each flipped bit of each length gives an error or a failed record.
func TestDamagedLengths(t *testing.T) {
	file, offsets := sample(t, 40)
	for _, at := range offsets[:40] {
		for bit := range 8 {
			damaged := bytes.Clone(file)
			damaged[at] ^= 1 << bit
			if o := scan(t, damaged, 100, 1000, inputtest.Ample()); o.err == nil && len(o.rejected) == 0 {
				t.Errorf("bit %d of byte %d: %d messages, and no failure", bit, at, len(o.messages))
			}
		}
	}
}

func TestMemory(t *testing.T) {
	const size = 8 << 20
	message := protowire.AppendBytes([]byte{0x22}, make([]byte, size))
	file := bytes.Repeat(protowire.AppendBytes(nil, message), 2)

	memory := inputtest.Ample()
	if o := scan(t, file, lines.ChunkBytes, 2*size, memory); o.err != nil || len(o.messages) != 2 {
		t.Errorf("%d messages, error %v", len(o.messages), o.err)
	}
	if peak := memory.Peak(); peak < size*3/4 || peak > size*5/4 {
		t.Errorf("%d bytes were held for messages of %d", peak, size)
	}
	o := scan(t, file, lines.ChunkBytes, 2*size, &inputtest.Memory{Limit: size / 2})
	if fault.ClassOf(o.err) != fault.User || !strings.Contains(o.err.Error(), "byte 0: to read the message") {
		t.Errorf("without enough memory: error %v", o.err)
	}
	if o := scan(t, file, lines.ChunkBytes, size/2, &inputtest.Memory{}); o.err != nil || len(o.rejected) != 2 {
		t.Errorf("over the limit: rejected %v, error %v", o.rejected, o.err)
	}
}

// FuzzReader checks that each frame of a file is returned, is rejected, or comes after reported damage, however it is
// read.
func FuzzReader(f *testing.F) {
	file, _ := sample(f, 5)
	f.Add(file, uint8(3))
	f.Add(slices.Concat(file, []byte("\x02\x0f\x0f"), file[:20]), uint8(0))
	f.Add([]byte("\x00\x00\x00\x02\x18\x01"), uint8(200))
	f.Add(binary.AppendUvarint(nil, math.MaxUint64), uint8(1))
	f.Fuzz(func(t *testing.T, file []byte, chunk uint8) {
		const maxBytes = 100
		o := scan(t, file, int(chunk)+1, maxBytes, inputtest.Ample())
		other := scan(t, file, lines.ChunkBytes, maxBytes, inputtest.Ample())
		if !reflect.DeepEqual(o.messages, other.messages) {
			t.Fatalf("in small chunks %q, in one %q", o.messages, other.messages)
		}
		if content.SurelyCompressed(file) || fault.ClassOf(o.err) == fault.Permanent && len(o.messages) == 0 {
			return
		}
		end := int64(len(file))
		if damage, ok := errors.AsType[*exec.Damage](o.err); ok {
			end = damage.Offset
		} else if o.err != nil {
			t.Fatal(o.err)
		}
		var want outcome
		for at := int64(0); at != end; {
			message, n := protowire.ConsumeBytes(file[at:end])
			if n < 0 {
				t.Fatalf("no frame at byte %d, but the error is %v", at, o.err)
			}
			if len(message) > maxBytes || proto.Unmarshal(message, &emptypb.Empty{}) != nil {
				want.rejected = append(want.rejected, at)
			} else {
				want.messages = append(want.messages, string(message))
				want.offsets = append(want.offsets, at)
			}
			at += int64(n)
		}
		if o.err = nil; !reflect.DeepEqual(o, want) {
			t.Fatalf("got %+v, want %+v", o, want)
		}
	})
}
