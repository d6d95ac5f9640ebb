#include "textflag.h"

#define SPLAT(from, x, y) MOVL from, AX; VMOVD AX, x; VPBROADCASTD x, y

// func unpackBitsVector(dst *int32, data *byte, groups, width int)
TEXT ·unpackBitsVector(SB), NOSPLIT, $0-32
	MOVQ dst+0(FP), DI
	MOVQ data+8(FP), SI
	MOVQ groups+16(FP), DX
	MOVQ width+24(FP), CX

	// Y0 is the bit offset of each value within its half of the register. The upper half is loaded
	// from byte width/2 of the group, so its values start at bit 4 if the width is odd.
	MOVQ $0x0302010003020100, AX
	VMOVQ AX, X0
	VPMOVZXBD X0, Y0
	SPLAT(CX, X1, Y1)
	VPMULLD Y1, Y0, Y0
	MOVQ CX, BX
	ANDL $1, BX
	SHLL $2, BX
	SPLAT(BX, X1, Y1)
	VPERM2I128 $0x08, Y1, Y1, Y1
	VPADDD Y1, Y0, Y0

	// Y2 selects the four bytes of each value, Y3 is its shift, and Y4 is the mask.
	VPSRLD $3, Y0, Y2
	SPLAT($0x01010101, X1, Y1)
	VPMULLD Y1, Y2, Y2
	SPLAT($0x03020100, X1, Y1)
	VPADDD Y1, Y2, Y2
	SPLAT($7, X1, Y1)
	VPAND Y1, Y0, Y3
	MOVL $1, BX
	SHLL CX, BX
	DECL BX
	SPLAT(BX, X4, Y4)
	MOVQ CX, BX
	SHRQ $1, BX

loop:
	VMOVDQU (SI), X0
	VINSERTI128 $1, (SI)(BX*1), Y0, Y0
	VPSHUFB Y2, Y0, Y0
	VPSRLVD Y3, Y0, Y0
	VPAND Y4, Y0, Y0
	VMOVDQU Y0, (DI)
	ADDQ CX, SI
	ADDQ $32, DI
	DECQ DX
	JNE  loop
	VZEROUPPER
	RET
