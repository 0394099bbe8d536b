//go:build !purego

#include "textflag.h"

// func unpackAVX2(dst *uint32, src *byte, groups, width int, l *layout)
TEXT ·unpackAVX2(SB), NOSPLIT, $0-40
	MOVQ    dst+0(FP), DI
	MOVQ    src+8(FP), SI
	MOVQ    groups+16(FP), CX
	MOVQ    width+24(FP), DX
	MOVQ    l+32(FP), AX
	VMOVDQU (AX), Y1
	VMOVDQU 32(AX), Y2
	VMOVDQU 64(AX), Y3
	MOVQ    DX, BX
	SHRQ    $1, BX

group:
	VMOVDQU     (SI), X0
	VINSERTI128 $1, (SI)(BX*1), Y0, Y0
	VPSHUFB     Y1, Y0, Y0
	VPSRLVD     Y2, Y0, Y0
	VPAND       Y3, Y0, Y0
	VMOVDQU     Y0, (DI)
	ADDQ        DX, SI
	ADDQ        $32, DI
	DECQ        CX
	JNZ         group
	VZEROUPPER
	RET

// func greatestAVX2(values *uint32, n int) uint32
TEXT ·greatestAVX2(SB), NOSPLIT, $0-20
	MOVQ    values+0(FP), SI
	MOVQ    n+8(FP), CX
	LEAQ    -32(SI)(CX*4), CX // the last eight, which may overlap those before
	VMOVDQU (CX), Y0

eight:
	VPMAXUD      (SI), Y0, Y0
	ADDQ         $32, SI
	CMPQ         SI, CX
	JB           eight
	VEXTRACTI128 $1, Y0, X1
	VPMAXUD      X1, X0, X0
	VPSHUFD      $0x4e, X0, X1
	VPMAXUD      X1, X0, X0
	VPSHUFD      $0xb1, X0, X1
	VPMAXUD      X1, X0, X0
	VMOVD        X0, AX
	MOVL         AX, ret+16(FP)
	VZEROUPPER
	RET

// func unsnappyAVX2(dst, src []byte, d, s int, elements *[256][4]uint16, short int) (dEnd, sEnd int)
//
// Literals and copies take the same path, because the processor can't predict which comes next.
TEXT ·unsnappyAVX2(SB), NOSPLIT, $0-96
	MOVQ    dst_base+0(FP), R8
	MOVQ    dst_len+8(FP), R9
	LEAQ    -72(R8)(R9*1), R9    // an element writes at most 72 bytes
	MOVQ    src_base+24(FP), SI
	MOVQ    src_len+32(FP), R10
	LEAQ    -72(SI)(R10*1), R10
	MOVQ    d+48(FP), DI
	ADDQ    R8, DI
	ADDQ    s+56(FP), SI
	MOVQ    elements+64(FP), R11
	CMPQ    SI, R10
	JGE     done
	MOVBQZX (SI), AX             // the tag

element:
	CMPQ    DI, R9
	JGE     done
	CMPQ    SI, R10
	JGE     done
	MOVWQZX (R11)(AX*8), CX      // the length
	MOVWQZX 1(SI), DX
	ANDW    4(R11)(AX*8), DX
	ORW     2(R11)(AX*8), DX     // the offset; zero if the element is left to Go
	MOVQ    DI, BX
	SUBQ    DX, BX               // from where a copy comes
	CMPQ    BX, R8
	JB      done
	CMPQ    DX, CX
	JB      overlap

	// The next tag is loaded from both places where it can be, which is sooner than after choosing the place.
	MOVQ    AX, R12
	SHRQ    $2, R12
	ANDQ    $3, AX
	MOVBQZX 2(SI)(R12*1), R13
	LEAQ    2(SI)(R12*1), R12
	LEAQ    1(SI), DX
	LEAQ    1(SI)(AX*1), SI
	MOVBQZX (SI), AX
	CMOVQEQ R13, AX
	CMOVQEQ R12, SI
	CMOVQEQ DX, BX
	VMOVDQU (BX), X0
	VMOVDQU X0, (DI)
	CMPQ    CX, short+72(FP)
	JA      long
	ADDQ    CX, DI
	JMP     element

long:
	VMOVDQU 16(BX), X0
	VMOVDQU 32(BX), Y1
	VMOVDQU X0, 16(DI)
	VMOVDQU Y1, 32(DI)
	ADDQ    CX, DI
	JMP     element

overlap:
	TESTQ   DX, DX
	JZ      done
	ANDQ    $3, AX
	LEAQ    1(SI)(AX*1), SI
	MOVBQZX (SI), AX
	ADDQ    DI, CX

repeat:
	// Each iteration copies as much as is there already, up to eight bytes. The distance doubles until it is that long.
	MOVQ (BX), R12
	MOVQ R12, (DI)
	CMPQ DX, $8
	JAE  far
	ADDQ DX, DI
	ADDQ DX, DX
	JMP  repeated

far:
	ADDQ $8, BX
	ADDQ $8, DI

repeated:
	CMPQ DI, CX
	JB   repeat
	MOVQ CX, DI
	JMP  element

done:
	SUBQ R8, DI
	SUBQ src_base+24(FP), SI
	MOVQ DI, dEnd+80(FP)
	MOVQ SI, sEnd+88(FP)
	VZEROUPPER
	RET

// func skipToPairAVX2(text []byte, distance int, a, b byte) int
TEXT ·skipToPairAVX2(SB), NOSPLIT, $0-48
	MOVQ         text_base+0(FP), SI
	MOVQ         text_len+8(FP), CX
	MOVQ         distance+24(FP), DX
	VPBROADCASTB a+32(FP), Y0
	VPBROADCASTB b+33(FP), Y1
	LEAQ         (SI)(DX*1), DI
	SUBQ         DX, CX
	SUBQ         $32, CX
	MOVQ         $-32, AX

block:
	ADDQ      $32, AX
	CMPQ      AX, CX
	JGE       done
	VPCMPEQB  (SI)(AX*1), Y0, Y2
	VPCMPEQB  (DI)(AX*1), Y1, Y3
	VPAND     Y2, Y3, Y2
	VPMOVMSKB Y2, BX
	TESTL     BX, BX
	JZ        block
	BSFL      BX, BX
	ADDQ      BX, AX

done:
	MOVQ AX, ret+40(FP)
	VZEROUPPER
	RET

#define VERDICT(at) \
	MOVL    at(SI), R8       \
	MOVBLZX (DX)(R8*1), R8   \
	LEAL    (R8)(BX*2), BX

// func selectAVX2(dst, entries *uint32, n int, verdicts *uint8, setBits *[256][8]uint8) int
//
// It has no gather instruction, which microcode updates have made slower than eight loads on many processors.
TEXT ·selectAVX2(SB), NOSPLIT, $0-48
	MOVQ         dst+0(FP), DI
	MOVQ         entries+8(FP), SI
	MOVQ         n+16(FP), CX
	MOVQ         verdicts+24(FP), DX
	MOVQ         setBits+32(FP), R9
	MOVL         $8, AX
	VMOVD        AX, X1
	VPBROADCASTD X1, Y1
	VPXOR        Y0, Y0, Y0         // the position of the first of eight entries
	XORL         AX, AX

eight:
	XORL      BX, BX
	VERDICT(28)
	VERDICT(24)
	VERDICT(20)
	VERDICT(16)
	VERDICT(12)
	VERDICT(8)
	VERDICT(4)
	VERDICT(0)
	VPMOVZXBD (R9)(BX*8), Y2
	VPADDD    Y0, Y2, Y2
	VMOVDQU   Y2, (DI)(AX*4)
	POPCNTL   BX, BX
	ADDQ      BX, AX
	VPADDD    Y1, Y0, Y0
	ADDQ      $32, SI
	SUBQ      $8, CX
	JNZ       eight
	MOVQ      AX, ret+40(FP)
	VZEROUPPER
	RET
