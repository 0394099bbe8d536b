//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// skipNilCheck is a C function of a signal (R0), its siginfo_t (R1) and its ucontext_t (R2). It changes none of
// them before it jumps to the previous handler. Constants go through R6, because the assembler would otherwise use
// R27, which the C library of macOS expects to be preserved.
//
// A nil check is MOVB (register), R27. The compiler loads no value into that register.
TEXT skipNilCheck<>(SB), NOSPLIT|NOFRAME, $0-0
	// R3 is the address of the fault, and R4 points to the saved program counter.
#ifdef GOOS_darwin
	MOVD 24(R1), R3 // si_addr
	MOVD 48(R2), R4 // uc_mcontext
	ADD  $272, R4   // ss.pc
#else
	MOVD 16(R1), R3   // si_addr
	ADD  $440, R2, R4 // uc_mcontext.pc
#endif
	MOVD $·handler(SB), R5
	MOVD handlerData_start(R5), R6
	SUB  R6, R3
	MOVD $const_regionBytes, R6
	CMP  R6, R3
	BHS  forward

	MOVD  (R4), R3
	MOVWU (R3), R7
	MOVD  $0x3e0, R6 // the register
	BIC   R6, R7
	MOVD  $0x3980001b, R6
	CMP   R6, R7
	BNE   forward
	ADD   $4, R3
	MOVD  R3, (R4)
	RET

forward:
	MOVD handlerData_previous(R5), R3
	JMP  (R3)

// func handlerAddress() uintptr
TEXT ·handlerAddress(SB), NOSPLIT, $0-8
	MOVD $skipNilCheck<>(SB), R0
	MOVD R0, ret+0(FP)
	RET
