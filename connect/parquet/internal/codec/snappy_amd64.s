#include "go_asm.h"
#include "textflag.h"

// func decodeElementsAVX2(dst, src *byte, d, s, dstEnd, srcEnd int, t *snappyTables) (nextD, nextS int)
//
// SI and DI are the current addresses in src and dst, R9 and R10 are their limits, R8 is the start
// of dst, R11 is the tables, and AX is the tag at SI.
TEXT ·decodeElementsAVX2(SB), NOSPLIT, $0-72
	MOVQ dst+0(FP), R8
	MOVQ src+8(FP), R9
	MOVQ d+16(FP), DI
	MOVQ s+24(FP), SI
	MOVQ dstEnd+32(FP), R10
	MOVQ t+48(FP), R11
	ADDQ R8, DI
	ADDQ R8, R10
	ADDQ R9, SI
	ADDQ srcEnd+40(FP), R9
	MOVBLZX (SI), AX

	PCALIGN $32

loop:
	// CX is the length, DX is the offset, and BX is the address to copy from.
	MOVWLZX snappyTag_length(R11)(AX*8), CX
	MOVWLZX 1(SI), DX
	ANDW snappyTag_mask(R11)(AX*8), DX
	ADDW snappyTag_base(R11)(AX*8), DX
	MOVQ DI, BX
	SUBQ DX, BX
	CMPQ BX, R8
	JLT  done // this also stops at a literal in the first bytes, which is harmless
	CMPL DX, CX
	JLT  overlap

	// Loading the next tag for both kinds keeps the selection out of the load's dependency chain.
	MOVL AX, R12
	SHRL $2, R12
	LEAQ 1(SI), R13
	ANDL $3, AX
	MOVBLZX 2(SI)(R12*1), DX
	LEAQ 2(SI)(R12*1), R12
	LEAQ 1(SI)(AX*1), SI
	MOVBLZX (R13)(AX*1), AX
	CMOVQEQ R13, BX
	CMOVQEQ R12, SI
	CMOVLEQ DX, AX

	VMOVDQU (BX), Y0
	VMOVDQU Y0, (DI)
	CMPL CX, $32
	JGT  long

next:
	ADDQ CX, DI
	CMPQ SI, R9
	JGE  done
	CMPQ DI, R10
	JLT  loop

done:
	SUBQ R8, DI
	SUBQ src+8(FP), SI
	MOVQ DI, nextD+56(FP)
	MOVQ SI, nextS+64(FP)
	VZEROUPPER
	RET

long:
	VMOVDQU 32(BX), Y0
	VMOVDQU Y0, 32(DI)
	JMP next

overlap:
	// The copy reads its own output.
	TESTL DX, DX
	JEQ  done
	ANDL $3, AX
	LEAQ 1(SI)(AX*1), SI
	MOVBLZX (SI), AX
	XORL R12, R12
	CMPL DX, $16
	JLT  pattern

blocks:
	VMOVDQU (BX)(R12*1), X0
	VMOVDQU X0, (DI)(R12*1)
	ADDL $16, R12
	CMPL R12, CX
	JLT  blocks
	JMP  next

pattern:
	MOVBLZX snappyTables_steps(R11)(DX*1), R13
	SHLL $4, DX
	VMOVDQU (BX), X0
	VPSHUFB snappyTables_patterns(R11)(DX*1), X0, X0

repeat:
	VMOVDQU X0, (DI)(R12*1)
	ADDL R13, R12
	CMPL R12, CX
	JLT  repeat
	JMP  next
