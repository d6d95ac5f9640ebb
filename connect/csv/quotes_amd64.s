#include "textflag.h"
#include "go_asm.h"

// func resolveProducts(quote, sep, nl *uint64, blocks int, s *quoteState) int
TEXT ·resolveProducts(SB), NOSPLIT, $0-48
	MOVQ quote+0(FP), R8
	MOVQ sep+8(FP), R9
	MOVQ nl+16(FP), R10
	MOVQ blocks+24(FP), CX
	MOVQ s+32(FP), DI
	MOVQ quoteState_inside(DI), R11
	MOVQ quoteState_mayOpen(DI), R12
	MOVQ quoteState_mustEnd(DI), R13
	PCMPEQB X1, X1
	XORQ BX, BX

block:
	MOVQ (R8)(BX*8), AX
	MOVQ AX, X0
	PCLMULQDQ $0, X1, X0 // the low half of the product is prefixXor
	MOVQ X0, DX
	XORQ R11, DX         // DX: inside
	MOVQ DX, R11
	SARQ $63, R11

	ANDNQ (R9)(BX*8), DX, SI
	MOVQ SI, (R9)(BX*8)
	ANDNQ (R10)(BX*8), DX, R14
	MOVQ R14, (R10)(BX*8)
	ORQ SI, R14
	ORQ AX, R14          // R14: ends

	ANDNQ AX, DX, R15    // R15: closing
	ANDQ AX, DX
	LEAQ (R12)(R14*2), SI
	ANDNQ DX, SI, DX     // opening quotes that do not start a field
	LEAQ (R13)(R15*2), SI
	ANDNQ SI, R14, SI    // closing quotes that do not end a field
	ORQ SI, DX           // DX: bad

	MOVQ R14, R12
	SHRQ $63, R12
	MOVQ R15, R13
	SHRQ $63, R13
	INCQ BX
	TESTQ DX, DX
	JNZ done
	CMPQ BX, CX
	JLT block

done:
	MOVQ R11, quoteState_inside(DI)
	MOVQ R12, quoteState_mayOpen(DI)
	MOVQ R13, quoteState_mustEnd(DI)
	MOVQ DX, quoteState_bad(DI)
	MOVQ BX, ret+40(FP)
	RET
