package zerocopy

import (
	"testing"
	"unsafe"
)

func TestStringSharesMemory(t *testing.T) {
	b := []byte("a word")[:4]
	s := String(b)
	if back := StringBytes(s); s != "a wo" || &back[0] != &b[0] || cap(back) != 4 {
		t.Errorf("%q at %p with the capacity %d, want four bytes at %p", s, back, cap(back), b)
	}
}

func TestSliceSharesMemory(t *testing.T) {
	values := []uint32{0x64636261, 0x68676665, 0, 0}
	b := SliceBytes(values[:2])
	if string(b) != "abcdefgh" || cap(b) != 16 {
		t.Fatalf("the bytes are %q, with the capacity %d", b, cap(b))
	}
	if back := Slice[uint32](b[:7:15]); len(back) != 1 || cap(back) != 3 || &back[0] != &values[0] {
		t.Errorf("%d of %d values at %p, want 1 of 3 at %p", len(back), cap(back), back, values)
	}
}

func TestNil(t *testing.T) {
	if String(nil) != "" || len(StringBytes("")) != 0 || Slice[int64](nil) != nil || SliceBytes[int64](nil) != nil {
		t.Error("an empty argument has a result")
	}
}

func TestSliceOfTooFewBytes(t *testing.T) {
	b := make([]byte, 7)
	if got := Slice[int64](b); got == nil || cap(got) > 0 || unsafe.SliceData(SliceBytes(got)) == &b[0] {
		t.Errorf("got %#v at %p, want an empty slice that is not at %p", got, got, b)
	}
}
