package getter

import (
	"encoding/hex"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/purego"
	"fletch/test/gobuild"
)

// A small record is passed in registers, and a large one on the stack.
type (
	small struct {
		A, B int64
		F, G float32
	}
	large struct {
		Inner small
		Byte  int8
		Flag  bool
		Text  string
		At    time.Time
		Maybe batch.Optional[int64]
		Next  *small
	}
)

const none = ^uintptr(0)

// check expects the offset of the field that a function returns. An unoptimized function need not be recognised.
func check[T, K any](t *testing.T, want uintptr, f func(T) K) {
	t.Helper()
	got, ok := Field(reflect.ValueOf(f), func(key, rec unsafe.Pointer) { *(*K)(key) = f(*(*T)(rec)) })
	plain := gobuild.Optimized() && !purego.Enabled && (runtime.GOARCH == "amd64" || runtime.GOARCH == "arm64")
	if ok && got != (batch.KeyField{Offset: want, Type: reflect.TypeFor[K]()}) || !ok && want != none && plain {
		t.Errorf("recognised: %t, as %v", ok, got)
	}
}

func TestGetters(t *testing.T) {
	check(t, 0, func(s string) string { return s })
	check(t, 8, func(r small) int64 { return r.B })
	check(t, 20, func(r small) float32 { return r.G })
	check(t, 8, func(r large) int64 { return r.Inner.B })
	check(t, unsafe.Offsetof(large{}.Byte), func(r large) int8 { return r.Byte })
	check(t, unsafe.Offsetof(large{}.Text), func(r large) string { return r.Text })
	check(t, unsafe.Offsetof(large{}.At), func(r large) time.Time { return r.At })
	check(t, unsafe.Offsetof(large{}.Maybe), func(r large) batch.Optional[int64] { return r.Maybe })
	check(t, unsafe.Offsetof(large{}.Maybe), func(r large) int64 { return r.Maybe.Value })
}

func TestOtherFunctions(t *testing.T) {
	calls := int64(0)
	check[small, int64](t, none, nil)
	check(t, none, func(r small) int64 { return -r.A })
	check(t, none, func(r small) int64 { return r.A + r.B })
	check(t, none, func(r small) int64 { return min(r.A, 1<<62) })
	check(t, none, func(r small) int64 { return int64(int32(r.A)) })
	check(t, none, func(r small) uint64 { return uint64(r.A) })
	check(t, none, func(r small) int64 { calls++; return r.A })
	check(t, none, func(r *small) int64 { return r.A })
	check(t, none, func(r large) int64 { return r.Next.A })
	check(t, none, func(r large) string { return strings.ToLower(r.Text) })
	check(t, none, func(r large) string { return r.Text[:uint16(len(r.Text))] })
	check(t, none, func(r large) batch.Optional[int64] { return batch.Optional[int64]{Value: r.Maybe.Value, Valid: true} })
	check(t, none, func(r large) batch.Optional[int64] { return batch.Optional[int64]{Value: r.Maybe.Value, Valid: r.Flag} })
	if calls > 0 {
		t.Error("a function with an effect was called")
	}
}

// TestMachineCode has the output of go tool compile -S. It ends with the first instruction that is no move, as nothing beyond may be read.
func TestMachineCode(t *testing.T) {
	for _, c := range []struct {
		name, amd64, arm64 string
		moves              bool
	}{
		{"spilled registers", "4889442408 885c2410 f20f11442418 0fb6442410 c3", "e00700f9 e1430039 e087016d e28f02a9 e0438039 c0035fd6", true},
		{"a float", "0f10c1 c3", "2040601e c0035fd6", true},
		{"a string on the stack", "488b442458 488b5c2460 c3", "e08745a9 c0035fd6", true},
		{"negated", "0fb6442450 f7d8", "e1438139 e00301cb", false},
		{"through a pointer", "488b00", "000040f9", false},
		{"or", "4809d8", "000001aa", false},
		{"a global", "488b0500000000", "1b000090", false},
	} {
		for text, decode := range map[string]func(func() byte) kind{c.amd64: decodeAMD64, c.arm64: decodeARM64} {
			code, _ := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
			if got := returnsAfterMoves(decode, func() (b byte) { b, code = code[0], code[1:]; return b }); got != c.moves {
				t.Errorf("%s: %s only moves: %t", c.name, text, got)
			}
		}
	}
}
