#include "go_asm.h"
#include "textflag.h"

// CODE shifts the code of a byte of the group into AX, and adds its length to BX.
#define CODE(i) \
	MOVBLZX i(SI), R10                        \
	MOVBLZX huffmanCode_lengths(R8)(R10*1), R11 \
	SHLXQ   R11, AX, AX                       \
	ORQ     huffmanCode_codes(R8)(R10*8), AX  \
	ADDL    R11, BX

// func addGroupsBMI2(h *huffmanCode, w *bitWriter, buf, data []byte)
TEXT ·addGroupsBMI2(SB), NOSPLIT, $0-64
	MOVQ h+0(FP), R8
	MOVQ w+8(FP), R9
	MOVQ bitWriter_word(R9), DX
	MOVQ bitWriter_bits(R9), CX
	MOVQ bitWriter_at(R9), DI
	ADDQ buf_base+16(FP), DI
	MOVQ data_base+40(FP), R12
	MOVQ data_len+48(FP), SI
	ADDQ R12, SI
	JMP  check

group:
	// The codes of a group are joined first, so that groups overlap in the processor.
	SUBQ    $const_groupBytes, SI
	MOVBLZX (SI), R10
	MOVBLZX huffmanCode_lengths(R8)(R10*1), BX
	MOVQ    huffmanCode_codes(R8)(R10*8), AX
	CODE(1)
	CODE(2)
	CODE(3)
	CODE(4)

	// Add them to the writer, and flush it.
	SHLXQ CX, AX, AX
	ORQ   AX, DX
	ADDL  BX, CX
	MOVQ  DX, (DI)
	MOVL  CX, BX
	ANDL  $56, BX
	SHRXQ BX, DX, DX
	SHRL  $3, BX
	ADDQ  BX, DI
	ANDL  $7, CX

check:
	CMPQ SI, R12
	JHI  group
	SUBQ buf_base+16(FP), DI
	MOVQ DX, bitWriter_word(R9)
	MOVQ CX, bitWriter_bits(R9)
	MOVQ DI, bitWriter_at(R9)
	RET
