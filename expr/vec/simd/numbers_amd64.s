#include "textflag.h"

#define BOUNDS(label, least, most) \
label:                   \
	VMOVDQU (SI), Y2     \
	least   Y2, Y0, Y0   \
	most    Y2, Y1, Y1   \
	ADDQ    $32, SI      \
	DECQ    CX           \
	JNE     label        \
	JMP     done

// func boundsVector(values unsafe.Pointer, blocks, size int, lanes *[8]uint64)
TEXT ·boundsVector(SB), NOSPLIT, $0-32
	MOVQ values+0(FP), SI
	MOVQ blocks+8(FP), CX
	MOVQ size+16(FP), AX
	MOVQ lanes+24(FP), DI
	VMOVDQU (SI), Y0
	VMOVDQA Y0, Y1
	CMPQ AX, $2
	JLT  size1
	JEQ  size2
	CMPQ AX, $4
	JEQ  size4

size8:
	VMOVDQU (SI), Y2
	VPCMPGTQ Y2, Y0, Y3
	VPCMPGTQ Y1, Y2, Y4
	VPBLENDVB Y3, Y2, Y0, Y0
	VPBLENDVB Y4, Y2, Y1, Y1
	ADDQ $32, SI
	DECQ CX
	JNE  size8
	JMP  done

	BOUNDS(size1, VPMINSB, VPMAXSB)
	BOUNDS(size2, VPMINSW, VPMAXSW)
	BOUNDS(size4, VPMINSD, VPMAXSD)

done:
	VMOVDQU Y0, (DI)
	VMOVDQU Y1, 32(DI)
	VZEROUPPER
	RET

#define WIDEN(label, extend, size) \
label:                        \
	extend  (SI), Y0          \
	extend  (4*size)(SI), Y1  \
	extend  (8*size)(SI), Y2  \
	extend  (12*size)(SI), Y3 \
	VMOVDQU Y0, (DI)          \
	VMOVDQU Y1, 32(DI)        \
	VMOVDQU Y2, 64(DI)        \
	VMOVDQU Y3, 96(DI)        \
	ADDQ    $(16*size), SI    \
	ADDQ    $128, DI          \
	DECQ    CX                \
	JNE     label             \
	VZEROUPPER                \
	RET

// func widenVector(dst *int64, src unsafe.Pointer, groups, size int)
TEXT ·widenVector(SB), NOSPLIT, $0-32
	MOVQ dst+0(FP), DI
	MOVQ src+8(FP), SI
	MOVQ groups+16(FP), CX
	MOVQ size+24(FP), AX
	CMPQ AX, $2
	JLT  size1
	JEQ  size2
	WIDEN(size4, VPMOVSXDQ, 4)
	WIDEN(size2, VPMOVSXWQ, 2)
	WIDEN(size1, VPMOVSXBQ, 1)

// func sumVector(values *int64, groups int, lanes *[2][4]int64)
TEXT ·sumVector(SB), NOSPLIT, $0-24
	MOVQ values+0(FP), SI
	MOVQ groups+8(FP), CX
	MOVQ lanes+16(FP), DI
	VPXOR Y0, Y0, Y0
	VPXOR Y1, Y1, Y1
	VPCMPEQQ Y2, Y2, Y2
	VPSLLQ $63, Y2, Y2

loop:
	// The flipped sign bits of the two values cancel in their wrapped sum.
	VPXOR (SI), Y2, Y3
	VPXOR 32(SI), Y2, Y4
	VPADDQ Y3, Y4, Y5
	VPADDQ Y5, Y1, Y1
	VPSRLQ $32, Y3, Y3
	VPSRLQ $32, Y4, Y4
	VPADDQ Y3, Y4, Y3
	VPADDQ Y3, Y0, Y0
	ADDQ $64, SI
	DECQ CX
	JNE  loop

	VMOVDQU Y0, (DI)
	VMOVDQU Y1, 32(DI)
	VZEROUPPER
	RET

// OUTSIDE sets the lanes of y whose values, in the block at the offset, are outside the range.
#define OUTSIDE(subtract, greater, offset, y) \
	VMOVDQU  offset(SI), y \
	subtract Y14, y, y     \
	greater  Y13, y, y

// COLLECT shifts the bits of one block into AX. The blocks are collected last to first.
#define COLLECT(subtract, greater, signs, lanes, offset) \
	OUTSIDE(subtract, greater, offset, Y0) \
	signs Y0, BX                           \
	SHLL  $lanes, AX                       \
	ORL   BX, AX

// NEXT stores the marks of 32 values and continues with the next ones.
#define NEXT(label, size) \
	NOTL AX             \
	MOVL AX, (DI)       \
	ADDQ $4, DI         \
	ADDQ $(32*size), SI \
	DECQ CX             \
	JNE  label          \
	VZEROUPPER          \
	RET

// func markInRangeVector(marks *uint32, values unsafe.Pointer, words, size int, low, width int64)
TEXT ·markInRangeVector(SB), NOSPLIT, $0-48
	MOVQ marks+0(FP), DI
	MOVQ values+8(FP), SI
	MOVQ words+16(FP), CX
	MOVQ size+24(FP), AX
	MOVQ low+32(FP), BX
	MOVQ width+40(FP), DX
	VMOVQ BX, X14
	VMOVQ DX, X13
	CMPQ AX, $2
	JLT  size1
	JEQ  size2
	CMPQ AX, $4
	JEQ  size4
	VPBROADCASTQ X14, Y14
	VPBROADCASTQ X13, Y13

loop8:
	COLLECT(VPSUBQ, VPCMPGTQ, VMOVMSKPD, 4, 224)
	COLLECT(VPSUBQ, VPCMPGTQ, VMOVMSKPD, 4, 192)
	COLLECT(VPSUBQ, VPCMPGTQ, VMOVMSKPD, 4, 160)
	COLLECT(VPSUBQ, VPCMPGTQ, VMOVMSKPD, 4, 128)
	COLLECT(VPSUBQ, VPCMPGTQ, VMOVMSKPD, 4, 96)
	COLLECT(VPSUBQ, VPCMPGTQ, VMOVMSKPD, 4, 64)
	COLLECT(VPSUBQ, VPCMPGTQ, VMOVMSKPD, 4, 32)
	COLLECT(VPSUBQ, VPCMPGTQ, VMOVMSKPD, 4, 0)
	NEXT(loop8, 8)

size4:
	VPBROADCASTD X14, Y14
	VPBROADCASTD X13, Y13

loop4:
	COLLECT(VPSUBD, VPCMPGTD, VMOVMSKPS, 8, 96)
	COLLECT(VPSUBD, VPCMPGTD, VMOVMSKPS, 8, 64)
	COLLECT(VPSUBD, VPCMPGTD, VMOVMSKPS, 8, 32)
	COLLECT(VPSUBD, VPCMPGTD, VMOVMSKPS, 8, 0)
	NEXT(loop4, 4)

size2:
	VPBROADCASTW X14, Y14
	VPBROADCASTW X13, Y13

loop2:
	OUTSIDE(VPSUBW, VPCMPGTW, 0, Y0)
	OUTSIDE(VPSUBW, VPCMPGTW, 32, Y1)
	VPACKSSWB Y1, Y0, Y0
	VPERMQ $0xd8, Y0, Y0 // packing interleaves the halves of the two registers
	VPMOVMSKB Y0, AX
	NEXT(loop2, 2)

size1:
	VPBROADCASTB X14, Y14
	VPBROADCASTB X13, Y13

loop1:
	OUTSIDE(VPSUBB, VPCMPGTB, 0, Y0)
	VPMOVMSKB Y0, AX
	NEXT(loop1, 1)
