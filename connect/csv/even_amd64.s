#include "textflag.h"

// NOTE stores the position of the lowest set bit of AX and clears that bit.
#define NOTE(off) \
	TZCNTQ AX, DX    \
	BLSRQ  AX, AX    \
	ADDL   R9, DX    \
	MOVL   DX, off(R10)

// func findEndsBMI(ends *uint32, want int, sep, nl *uint64, blocks int, from uint64, base uint32) int
TEXT ·findEndsBMI(SB), NOSPLIT, $0-64
	MOVQ ends+0(FP), R10
	MOVQ want+8(FP), R12
	LEAQ (R10)(R12*4), R12 // stop once the output reaches this address
	MOVQ sep+16(FP), SI
	MOVQ nl+24(FP), DI
	MOVQ blocks+32(FP), CX
	MOVQ from+40(FP), R8
	MOVL base+48(FP), R9

block:
	MOVQ (SI), AX
	ORQ (DI), AX
	ANDQ R8, AX
	MOVQ $-1, R8
	POPCNTQ AX, BX
	LEAQ (R10)(BX*4), R11

eight: // storing eight positions unconditionally is cheaper than testing after each one
	NOTE(0)
	NOTE(4)
	NOTE(8)
	NOTE(12)
	NOTE(16)
	NOTE(20)
	NOTE(24)
	NOTE(28)
	ADDQ $32, R10
	CMPQ R10, R11
	JLT eight

	MOVQ R11, R10
	ADDQ $8, SI
	ADDQ $8, DI
	ADDL $64, R9
	DECQ CX
	JZ done
	CMPQ R10, R12
	JLT block

done:
	SUBQ ends+0(FP), R10
	SHRQ $2, R10
	MOVQ R10, ret+56(FP)
	RET
