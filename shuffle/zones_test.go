package shuffle

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/frame"
	"fletch/internal/base/data/gather"
	"fletch/internal/base/data/zone"
)

// zonedBatch returns a batch with a time in each of some fixed zones.
func zonedBatch(t *testing.T, names ...string) (arrow.Record, *batch.RowCodec) {
	codec, err := batch.RowCodecOf(reflect.TypeFor[time.Time]())
	if err != nil {
		t.Fatal(err)
	}
	b := codec.WithZones().NewBuilder(memory.NewGoAllocator())
	for _, name := range names {
		if err := b.Append(unsafe.Pointer(new(time.Unix(5, 0).In(time.FixedZone(name, 60)))), 1); err != nil {
			t.Fatal(err)
		}
	}
	return b.Record(), codec
}

func TestBlockDefinesEachOfItsZonesOnce(t *testing.T) {
	s := newStore(t, Config{})
	err := startScheduler(t).run(func(c *coro.Coroutine) error {
		w, err := s.NewWriter(c, shareOf(c), "a")
		if err != nil {
			return err
		}
		defer w.Discard()
		_, codec := zonedBatch(t)
		p, err := w.Port(1, codec.Schema(), 2)
		for _, names := range [][]string{{"east", "east"}, {"west", "east"}, {"west", "north"}, {"west", "north"}} {
			if rec, _ := zonedBatch(t, names...); err == nil {
				err = p.partition(rec, []uint32{0, 1})
			}
		}
		var got []string
		for i, b := range p.blocks {
			for k, f := range b.frames {
				for _, name := range []string{"east", "west", "north"} {
					if strings.Contains(string(f), name) {
						got = append(got, fmt.Sprint(i, k, " ", name))
					}
				}
			}
		}
		if want := []string{"0 0 east", "0 1 west", "1 0 east", "1 2 north"}; !slices.Equal(got, want) {
			t.Errorf("the blocks and frames with definitions are %q, want %q", got, want)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Three producers have given one number to different zones.
func TestProducersWithOtherZoneNumbers(t *testing.T) {
	rec, codec := zonedBatch(t, "east")
	theirs := uint32(rec.Column(0).(*array.Struct).Field(0).(*array.Timestamp).Value(0) >> 32)
	frameOf := func(name string) []byte {
		b := frame.Begin(make([]byte, 0, 1<<10))
		if name != "" {
			definition := new(zone.Coder).NumberOf(new(time.Unix(5, 0).In(time.FixedZone(name, 60)))).Definition()
			b = binary.AppendUvarint(append(b, "FLTZ\x01"...), uint64(theirs))
			b = append(binary.AppendUvarint(b, uint64(len(definition))), definition...)
		}
		source, pieces := gather.NewSource(rec.Schema()), []gather.Piece{{Rows: []uint32{0}, To: append(b, "FLPK"...)}}
		if err := source.Reset(rec); err != nil {
			t.Fatal(err)
		}
		source.Measure(pieces)
		source.Pack(pieces)
		return frame.Finish(pieces[0].To, 0, 1)
	}
	var got []string
	d, rows := newDecoder(rec.Schema()), codec.NewDecoder()
	take := func() {
		if err := rows.Reset(d.take()); err != nil {
			t.Fatal(err)
		}
		for i := range rows.Len() {
			var at time.Time
			rows.Read(unsafe.Pointer(&at), i, 1)
			got = append(got, at.Location().String())
		}
	}
	for _, name := range []string{"east", "", "west", "", "east"} {
		if _, err := d.add(frameOf(name)); err != nil {
			t.Fatal(err)
		}
		for d.full() {
			take()
		}
	}
	take()
	if want := []string{"east", "east", "west", "west", "east"}; !slices.Equal(got, want) {
		t.Errorf("zones %q, want %q", got, want)
	}
}
