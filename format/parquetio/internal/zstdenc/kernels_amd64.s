#include "go_asm.h"
#include "textflag.h"

// Both loops keep a bitWriter in registers: its word in DX, its bits in CX, and the address of its place in DI.

// ADD_BITS adds the BX bits of AX.
#define ADD_BITS \
	SHLXQ CX, AX, AX \
	ORQ   AX, DX \
	ADDL  BX, CX

#define FLUSH \
	MOVQ  DX, (DI) \
	MOVL  CX, BX \
	ANDL  $56, BX \
	SHRXQ BX, DX, DX \
	SHRL  $3, BX \
	ADDQ  BX, DI \
	ANDL  $7, CX

// CODE shifts the code of a byte of the group into AX, and adds its length to BX.
#define CODE(i) \
	MOVBLZX i(SI), R10 \
	MOVBLZX huffmanCode_lengths(R8)(R10*1), R11 \
	SHLXQ   R11, AX, AX \
	ORQ     huffmanCode_codes(R8)(R10*8), AX \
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
	ADD_BITS
	FLUSH

check:
	CMPQ SI, R12
	JHI  group
	SUBQ buf_base+16(FP), DI
	MOVQ DX, bitWriter_word(R9)
	MOVQ CX, bitWriter_bits(R9)
	MOVQ DI, bitWriter_at(R9)
	RET

// ENCODE is fseCode.encode for a field of the sequence at SI. It adds the bits to the writer.
#define ENCODE(field, state) \
	MOVBLZX (codedSequence_symbols+field)(SI), R10 \
	MOVL    (field*fseCode__size+fseCode_steps+fseStep_shed)(R8)(R10*8), BX \
	ADDL    state, BX \
	SHRL    $16, BX \
	BZHIL   BX, state, AX \
	SHRXL   BX, state, state \
	ADDL    (field*fseCode__size+fseCode_steps+fseStep_index)(R8)(R10*8), state \
	MOVWLZX (field*fseCode__size+fseCode_states)(R8)(state*2), state \
	ADD_BITS

// func addSequencesBMI2(codes *[fields]fseCode, w *bitWriter, buf []byte, coded []codedSequence, s *states)
TEXT ·addSequencesBMI2(SB), NOSPLIT, $0-72
	MOVQ  codes+0(FP), R8
	MOVQ  w+8(FP), R9
	MOVQ  bitWriter_word(R9), DX
	MOVQ  bitWriter_bits(R9), CX
	MOVQ  bitWriter_at(R9), DI
	ADDQ  buf_base+16(FP), DI
	MOVQ  coded_len+48(FP), SI
	IMULQ $codedSequence__size, SI
	ADDQ  coded_base+40(FP), SI
	MOVQ  s+64(FP), AX
	MOVL  states_literals(AX), R11
	MOVL  states_offset(AX), R12
	MOVL  states_length(AX), R13
	JMP   check

sequence:
	SUBQ    $codedSequence__size, SI
	ENCODE(const_offsetField, R12)
	ENCODE(const_lengthField, R13)
	ENCODE(const_literalsField, R11)
	CMPB    codedSequence_extraBits(SI), $const_fewExtraBits
	JLS     extra
	FLUSH

extra:
	MOVQ    codedSequence_extra(SI), AX
	MOVBLZX codedSequence_extraBits(SI), BX
	ADD_BITS
	FLUSH

check:
	CMPQ SI, coded_base+40(FP)
	JHI  sequence
	SUBQ buf_base+16(FP), DI
	MOVQ DX, bitWriter_word(R9)
	MOVQ CX, bitWriter_bits(R9)
	MOVQ DI, bitWriter_at(R9)
	MOVQ s+64(FP), AX
	MOVL R11, states_literals(AX)
	MOVL R12, states_offset(AX)
	MOVL R13, states_length(AX)
	RET
