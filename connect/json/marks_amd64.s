#include "textflag.h"
#include "go_asm.h"

// FIND compares the 64-byte block in a and b with the byte broadcast in with, and sets a bit of AX
// for each match. It clobbers DX, Y10 and Y11.
#define FIND(with, a, b) \
	VPCMPEQB with, a, Y10 \
	VPCMPEQB with, b, Y11 \
	VPMOVMSKB Y10, AX     \
	VPMOVMSKB Y11, DX     \
	SHLQ $32, DX          \
	ORQ DX, AX

// func markAVX2(data *byte, blocks int, first uint64, out *blockMarks, before *blockState)
TEXT ·markAVX2(SB), NOSPLIT, $0-40
	MOVQ data+0(FP), SI
	MOVQ blocks+8(FP), CX
	MOVQ first+16(FP), R8
	MOVQ out+24(FP), DI

	MOVL $0x22, AX // "
	VMOVD AX, X0
	VPBROADCASTB X0, Y0
	MOVL $0x5c, AX // backslash
	VMOVD AX, X1
	VPBROADCASTB X1, Y1
	MOVL $0x7b, AX // {
	VMOVD AX, X2
	VPBROADCASTB X2, Y2
	MOVL $0x7d, AX // }
	VMOVD AX, X3
	VPBROADCASTB X3, Y3
	MOVL $0x20, AX // turns [ into { and ] into }
	VMOVD AX, X4
	VPBROADCASTB X4, Y4
	MOVL $0x1f, AX // the last control character
	VMOVD AX, X5
	VPBROADCASTB X5, Y5
	VPCMPEQB Y6, Y6, Y6
	MOVQ $0xaaaaaaaaaaaaaaaa, R13
	MOVQ before+32(FP), AX
	MOVQ blockState_escapes(AX), R9
	MOVQ blockState_inside(AX), R10

loop:
	VMOVDQU (SI), Y7
	VMOVDQU 32(SI), Y8

	VPMOVMSKB Y7, AX
	VPMOVMSKB Y8, DX
	SHLQ $32, DX
	ORQ DX, AX
	MOVQ AX, blockMarks_high(DI)
	FIND(Y1, Y7, Y8)
	ANDQ R8, AX
	MOVQ AX, blockMarks_slash(DI)
	MOVQ AX, BX
	FIND(Y0, Y7, Y8)
	ANDQ R8, AX

	MOVQ BX, R11
	ORQ R9, R11 // backslashes, plus an escape carried over from the previous block
	JZ plain
	ANDNQ BX, R9, R12      // R12: free
	LEAQ (R12)(R12*1), DX
	ORQ R13, DX
	SUBQ R12, DX
	XORQ R13, DX           // DX: ends
	XORQ DX, R11           // R11: escaped
	ANDQ BX, DX
	SHRQ $63, DX
	MOVQ DX, R9
	ANDNQ AX, R11, AX

plain:
	VMOVQ AX, X9
	VPCLMULQDQ $0, X6, X9, X9
	VMOVQ X9, BX
	XORQ R10, BX           // BX: inside strings
	MOVQ BX, R10
	SARQ $63, R10
	MOVQ AX, R11           // R11: quotes

	VPMINUB Y5, Y7, Y12
	VPMINUB Y5, Y8, Y13
	VPCMPEQB Y12, Y7, Y12
	VPCMPEQB Y13, Y8, Y13
	VPMOVMSKB Y12, AX
	VPMOVMSKB Y13, DX
	SHLQ $32, DX
	ORQ DX, AX
	ANDQ BX, AX
	ORQ R11, AX
	MOVQ AX, blockMarks_quote(DI)

	NOTQ BX
	ANDQ R8, BX            // BX: outside strings
	MOVQ $-1, R8
	VPOR Y4, Y7, Y7
	VPOR Y4, Y8, Y8
	FIND(Y2, Y7, Y8)
	ANDQ BX, AX
	MOVQ AX, blockMarks_open(DI)
	FIND(Y3, Y7, Y8)
	ANDQ BX, AX
	MOVQ AX, blockMarks_close(DI)

	ADDQ $64, SI
	ADDQ $blockMarks__size, DI
	DECQ CX
	JNZ loop
	MOVQ before+32(FP), AX
	MOVQ R9, blockState_escapes(AX)
	MOVQ R10, blockState_inside(AX)
	VZEROUPPER
	RET
