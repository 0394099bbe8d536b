//go:build !purego

#include "textflag.h"

// func prefetch(words *batch.Words, n int, slots *byte, size uintptr, factor uint64, shift uint)
TEXT ·prefetch(SB), NOSPLIT, $0-48
	MOVQ words+0(FP), SI
	MOVQ n+8(FP), BX
	MOVQ slots+16(FP), DI
	MOVQ size+24(FP), R8
	MOVQ factor+32(FP), R9
	MOVQ shift+40(FP), CX
	LEAQ -1(DI)(R8*1), R10
	JMP  check

next:
	MOVQ       16(SI), AX // Words.Hash
	IMULQ      R9, AX
	SHRQ       CX, AX
	IMULQ      R8, AX
	PREFETCHT0 (DI)(AX*1)
	PREFETCHT0 (R10)(AX*1)
	ADDQ       $24, SI    // the size of Words
	DECQ       BX

check:
	TESTQ BX, BX
	JNZ   next
	RET

// func prefetchTexts(texts *string, n int)
TEXT ·prefetchTexts(SB), NOSPLIT, $0-16
	MOVQ texts+0(FP), SI
	MOVQ n+8(FP), BX
	JMP  check

next:
	MOVQ       (SI), AX
	MOVQ       8(SI), CX
	PREFETCHT0 (AX)
	PREFETCHT0 -1(AX)(CX*1)
	SHRQ       $1, CX
	PREFETCHT0 (AX)(CX*1)
	ADDQ       $16, SI // the size of a string
	DECQ       BX

check:
	TESTQ BX, BX
	JNZ   next
	RET
