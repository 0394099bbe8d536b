package getter

import (
	"encoding/binary"
	"runtime"
	"slices"
	"unsafe"
)

// maxInstructions is more than a getter has.
const maxInstructions = 64

// onlyMoves reports whether the code at an address returns after nothing but moves. It reads no byte beyond the first other instruction.
//
//go:nocheckptr
func onlyMoves(code unsafe.Pointer) bool {
	at := -1
	next := func() byte { at++; return *(*byte)(unsafe.Add(code, at)) }
	decode := map[string]func(func() byte) kind{"amd64": decodeAMD64, "arm64": decodeARM64}[runtime.GOARCH]
	return decode != nil && returnsAfterMoves(decode, next)
}

// kind is that of an instruction.
type kind int

const (
	other kind = iota
	move       // between registers, or between a register and the stack; it may extend the value
	ret
)

func returnsAfterMoves(decode func(next func() byte) kind, next func() byte) bool {
	for range maxInstructions {
		if k := decode(next); k != move {
			return k == ret
		}
	}
	return false
}

// decodeAMD64 reads one instruction.
func decodeAMD64(next func() byte) kind {
	op, rex := int(next()), 0
	if op == 0x66 || op == 0xf2 || op == 0xf3 { // 16 bits, a double, a float
		op = int(next())
	}
	if op&0xf0 == 0x40 {
		rex, op = op, int(next())
	}
	if op == 0x0f {
		op = op<<8 | int(next())
	}
	switch {
	case op == 0xc3:
		return ret
	case op == 0x90 && rex == 0: // NOP
		return move
	case !slices.Contains([]int{0x88, 0x89, 0x8b, 0x63, 0x0fb6, 0x0fb7, 0x0fbe, 0x0fbf, 0x0f10, 0x0f11, 0x0f1f}, op): // MOV, MOVSX, MOVZX, MOVUPS, NOP
		return other
	}
	operand := next()
	mode := operand >> 6
	onStack := mode != 3 && operand&7 == 4 && next() == 0x24 && rex&3 == 0
	if mode != 3 && !onStack && (op != 0x0f1f || operand&7 == 5) {
		return other
	}
	for range [4]int{0, 1, 4, 0}[mode] { // the displacement
		next()
	}
	return move
}

// decodeARM64 reads one instruction.
func decodeARM64(next func() byte) kind {
	switch i := binary.LittleEndian.Uint32([]byte{next(), next(), next(), next()}); {
	case i == 0xd65f03c0:
		return ret
	case i == 0xd503201f, // NOP
		i&0x7fe0ffe0 == 0x2a0003e0, // MOV
		i&0xffbffc00 == 0x1e204000, // FMOV
		i&0x3b0003e0 == 0x390003e0, // LDR and STR at SP plus an offset
		i&0x3b8003e0 == 0x290003e0: // LDP and STP likewise
		return move
	}
	return other
}
