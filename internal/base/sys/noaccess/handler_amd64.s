//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// skipNilCheck is a C function of a signal (DI), its siginfo_t (SI) and its ucontext_t (DX). It changes none of
// them before it jumps to the previous handler.
//
// A nil check is TESTB AL, (register). The compiler uses that instruction for nothing else.
TEXT skipNilCheck<>(SB), NOSPLIT|NOFRAME, $0-0
	// AX is the address of the fault, and R9 points to the saved program counter.
#ifdef GOOS_darwin
	MOVQ 24(SI), AX  // si_addr
	MOVQ 48(DX), R9  // uc_mcontext
	LEAQ 144(R9), R9 // ss.rip
#else
	MOVQ 16(SI), AX  // si_addr
	LEAQ 168(DX), R9 // uc_mcontext.rip
#endif
	LEAQ ·handler(SB), R8
	SUBQ handlerData_start(R8), AX
	CMPQ AX, $const_regionBytes
	JAE  forward

	MOVQ (R9), AX
	CMPB (AX), $0x41 // the prefix of R8 to R15
	JNE  opcode
	INCQ AX

opcode:
	CMPB    (AX), $0x84
	JNE     forward
	MOVBLZX 1(AX), CX
	ADDQ    $2, AX
	CMPL    CX, $0x04 // R12 needs an index byte
	JEQ     longer
	CMPL    CX, $0x45 // BP and R13 need a displacement
	JEQ     longer
	CMPL    CX, $0x07
	JLS     skip

forward:
	MOVQ handlerData_previous(R8), AX
	JMP  AX

longer:
	INCQ AX

skip:
	MOVQ AX, (R9)
	RET

// func handlerAddress() uintptr
TEXT ·handlerAddress(SB), NOSPLIT, $0-8
	LEAQ skipNilCheck<>(SB), AX
	MOVQ AX, ret+0(FP)
	RET
