//go:build !purego

#include "textflag.h"

// func isUTF8AVX2(s []byte, t *vectorTables) bool
TEXT ·isUTF8AVX2(SB), NOSPLIT, $0-33
	MOVQ           s_base+0(FP), SI
	MOVQ           s_len+8(FP), CX
	MOVQ           t+24(FP), DX
	VBROADCASTI128 0(DX), Y8        // faults
	VBROADCASTI128 16(DX), Y9
	VBROADCASTI128 32(DX), Y10
	VPBROADCASTB   48(DX), Y11      // low
	VPBROADCASTB   49(DX), Y12      // top
	VPBROADCASTB   50(DX), Y13      // lead3
	VPBROADCASTB   51(DX), Y14      // lead4
	VPXOR          Y6, Y6, Y6       // the previous block
	VPXOR          Y7, Y7, Y7       // all faults so far

block:
	VMOVDQU (SI), Y0
	CMPQ    CX, $32
	JGE     check
	SUBQ    CX, DX
	VPAND   84(DX), Y0, Y0 // keep[32-CX:]; the zeros show a character that is cut off

check:
	// Y1, Y2 and Y3 get the bytes one, two and three places earlier.
	VPERM2I128 $0x21, Y0, Y6, Y4
	VPALIGNR   $15, Y4, Y0, Y1
	VPALIGNR   $14, Y4, Y0, Y2
	VPALIGNR   $13, Y4, Y0, Y3
	VMOVDQA    Y0, Y6

	// Y4 gets the faults of each pair.
	VPSRLW  $4, Y1, Y4
	VPAND   Y11, Y4, Y4
	VPSHUFB Y4, Y8, Y4
	VPAND   Y11, Y1, Y1
	VPSHUFB Y1, Y9, Y1
	VPAND   Y1, Y4, Y4
	VPSRLW  $4, Y0, Y0
	VPAND   Y11, Y0, Y0
	VPSHUFB Y0, Y10, Y0
	VPAND   Y0, Y4, Y4

	// The third and the fourth byte of a character must have the top fault, and no other byte may.
	VPSUBUSB Y13, Y2, Y2
	VPSUBUSB Y14, Y3, Y3
	VPOR     Y3, Y2, Y2
	VPAND    Y12, Y2, Y2
	VPXOR    Y2, Y4, Y4
	VPOR     Y4, Y7, Y7

	ADDQ $32, SI
	SUBQ $32, CX
	JGE  block

	VPTEST Y7, Y7
	SETEQ  ret+32(FP)
	VZEROUPPER
	RET
