//go:build !purego

#include "textflag.h"

// func prefetch(words *batch.Words, n int, slots *byte, size uintptr, factor uint64, shift uint)
TEXT ·prefetch(SB), NOSPLIT, $0-48
	MOVD words+0(FP), R0
	MOVD n+8(FP), R1
	MOVD slots+16(FP), R2
	MOVD size+24(FP), R3
	SUB  $1, R3, R4
	MOVD factor+32(FP), R5
	MOVD shift+40(FP), R6
	B    check

next:
	MOVD 16(R0), R7 // Words.Hash
	MUL  R5, R7, R7
	LSR  R6, R7, R7
	MUL  R3, R7, R7
	ADD  R2, R7, R7
	ADD  R4, R7, R8
	PRFM (R7), PLDL1KEEP
	PRFM (R8), PLDL1KEEP
	ADD  $24, R0, R0 // the size of Words
	SUB  $1, R1, R1

check:
	CBNZ R1, next
	RET

// func prefetchTexts(texts *string, n int)
TEXT ·prefetchTexts(SB), NOSPLIT, $0-16
	MOVD texts+0(FP), R0
	MOVD n+8(FP), R1
	B    check

next:
	MOVD (R0), R7
	ADD  $63, R7, R8
	PRFM (R7), PLDL1KEEP
	PRFM (R8), PLDL1KEEP
	ADD  $16, R0, R0 // the size of a string
	SUB  $1, R1, R1

check:
	CBNZ R1, next
	RET
