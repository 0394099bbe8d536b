//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// REPEAT fills X with the four bytes of AX.
#define REPEAT(X) MOVD AX, X; PSHUFD $0, X, X

// SPREAD turns each bit of BX into the parity of the bits up to it.
#define SPREAD(by) MOVL BX, CX; SHLL $by, CX; XORL CX, BX

// STORE stores the marks of the eight bytes that the low byte of AX stands for. A wordMarks has three words.
#define STORE \
	MOVBLZX AX, BX; \
	LEAQ    (BX)(BX*2), BX; \
	MOVOU   wordMarks_first(R8)(BX*8), X5; \
	PADDW   X4, X5; \
	MOVOU   X5, (DI)(DX*2); \
	ADDQ    wordMarks_count(R8)(BX*8), DX; \
	PADDW   X3, X4

// func storeMarks(dst []uint16, lines []byte, delimiter byte, isQuoted bool, table *[256]wordMarks) (n int)
TEXT ·storeMarks(SB), NOSPLIT, $0-72
	MOVQ    dst_base+0(FP), DI
	MOVQ    lines_base+24(FP), SI
	MOVQ    lines_len+32(FP), R9
	ADDQ    SI, R9                 // the end of lines
	MOVBLZX isQuoted+49(FP), R10
	MOVQ    table+56(FP), R8
	MOVBLZX delimiter+48(FP), AX
	IMULL   $0x01010101, AX
	REPEAT(X0)
	MOVL    $0x0a0a0a0a, AX        // newlines
	REPEAT(X1)
	MOVL    $0x22222222, AX        // quotes
	REPEAT(X2)
	MOVL    $0x00080008, AX
	REPEAT(X3)
	PXOR    X4, X4                 // the offset of the next eight bytes, eight times
	XORL    DX, DX                 // n
	XORL    R11, R11               // all ones within quotes
	JMP     next

loop:
	MOVOU    (SI), X7
	MOVO     X7, X5
	MOVO     X7, X6
	PCMPEQB  X0, X5
	PCMPEQB  X1, X6
	POR      X6, X5
	PMOVMSKB X5, AX
	NOTL     AX                    // the bytes that are not marks
	TESTL    R10, R10
	JZ       store
	PCMPEQB  X2, X7
	PMOVMSKB X7, BX
	SPREAD(1)
	SPREAD(2)
	SPREAD(4)
	SPREAD(8)
	XORL     R11, BX
	ORL      BX, AX
	MOVWLSX  BX, R11
	SARL     $31, R11

store:
	STORE
	SHRL $8, AX
	STORE
	ADDQ $16, SI

next:
	CMPQ SI, R9
	JB   loop
	MOVQ DX, n+64(FP)
	RET
