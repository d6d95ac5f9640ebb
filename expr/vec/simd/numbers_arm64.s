#include "textflag.h"
#include "neon_arm64.h"

#define BOUNDS(label, size) \
label:                                  \
	VLD1.P 32(R0), [V4.B16, V5.B16]     \
	SIGNED_MIN(size, 4, 0, 0)           \
	SIGNED_MIN(size, 5, 1, 1)           \
	SIGNED_MAX(size, 4, 2, 2)           \
	SIGNED_MAX(size, 5, 3, 3)           \
	SUB  $1, R1                         \
	CBNZ R1, label                      \
	B    done

// func boundsVector(values unsafe.Pointer, blocks, size int, lanes *[8]uint64)
TEXT ·boundsVector(SB), NOSPLIT, $0-32
	MOVD values+0(FP), R0
	MOVD blocks+8(FP), R1
	MOVD size+16(FP), R2
	MOVD lanes+24(FP), R3
	VLD1 (R0), [V0.B16, V1.B16]
	VLD1 (R0), [V2.B16, V3.B16]
	CMP  $2, R2
	BLT  size1
	BEQ  size2
	CMP  $4, R2
	BEQ  size4

size8:
	VLD1.P 32(R0), [V4.B16, V5.B16]
	SIGNED_GREATER(3, 4, 0, 16)
	SIGNED_GREATER(3, 5, 1, 17)
	SIGNED_GREATER(3, 2, 4, 18)
	SIGNED_GREATER(3, 3, 5, 19)
	VBIT V16.B16, V4.B16, V0.B16
	VBIT V17.B16, V5.B16, V1.B16
	VBIT V18.B16, V4.B16, V2.B16
	VBIT V19.B16, V5.B16, V3.B16
	SUB  $1, R1
	CBNZ R1, size8
	B    done

	BOUNDS(size1, 0)
	BOUNDS(size2, 1)
	BOUNDS(size4, 2)

done:
	VST1 [V0.B16, V1.B16, V2.B16, V3.B16], (R3)
	RET

#define EXTEND(size, from, low, high) EXTEND_LOW(size, from, low); EXTEND_HIGH(size, from, high)

// func widenVector(dst *int64, src unsafe.Pointer, groups, size int)
TEXT ·widenVector(SB), NOSPLIT, $0-32
	MOVD dst+0(FP), R0
	MOVD src+8(FP), R1
	MOVD groups+16(FP), R2
	MOVD size+24(FP), R3

loop:
	// The 16 values are in V1 as bytes, in V2 and V3 as 16 bits, and in V4 to V7 as 32 bits.
	CMP  $2, R3
	BEQ  size2
	BGT  size4
	VLD1.P 16(R1), [V1.B16]
	EXTEND(0, 1, 2, 3)
	B    from2

size4:
	VLD1.P 64(R1), [V4.B16, V5.B16, V6.B16, V7.B16]
	B    from4

size2:
	VLD1.P 32(R1), [V2.B16, V3.B16]

from2:
	EXTEND(1, 2, 4, 5)
	EXTEND(1, 3, 6, 7)

from4:
	EXTEND(2, 4, 8, 9)
	EXTEND(2, 5, 10, 11)
	EXTEND(2, 6, 12, 13)
	EXTEND(2, 7, 14, 15)
	VST1.P [V8.B16, V9.B16, V10.B16, V11.B16], 64(R0)
	VST1.P [V12.B16, V13.B16, V14.B16, V15.B16], 64(R0)
	SUB  $1, R2
	CBNZ R2, loop
	RET

// ADD_VALUES adds the upper halves of the values, with their sign bits flipped, to high, and the
// values to sum.
#define ADD_VALUES(values, high, sum) \
	VADD  values.D2, sum.D2, sum.D2     \
	VEOR  V8.B16, values.B16, values.B16 \
	VUSRA $32, values.D2, high.D2

// func sumVector(values *int64, groups int, lanes *[2][4]int64)
TEXT ·sumVector(SB), NOSPLIT, $0-24
	MOVD values+0(FP), R0
	MOVD groups+8(FP), R1
	MOVD lanes+16(FP), R2
	VMOVI $0, V0.B16
	VMOVI $0, V1.B16
	VMOVI $0, V2.B16
	VMOVI $0, V3.B16
	MOVD $0x8000000000000000, R3
	VDUP R3, V8.D2

loop:
	VLD1.P 64(R0), [V4.B16, V5.B16, V6.B16, V7.B16]
	ADD_VALUES(V4, V0, V2)
	ADD_VALUES(V5, V1, V3)
	ADD_VALUES(V6, V0, V2)
	ADD_VALUES(V7, V1, V3)
	SUB  $1, R1
	CBNZ R1, loop

	VST1 [V0.B16, V1.B16, V2.B16, V3.B16], (R2)
	RET

// Each OUTSIDE macro reads a number of vectors, and sets the lanes of v whose values are outside the
// range. The lanes are narrowed so that they fit in v, whose register number is n.
#define OUTSIDE_1(size, lanes, v, n) \
	VLD1.P 16(R1), [v.B16]           \
	VSUB   V20.lanes, v.lanes, v.lanes \
	SIGNED_GREATER(size, 21, n, n)

#define OUTSIDE_2(size, lanes, v, n) \
	OUTSIDE_1(size, lanes, v, n)  \
	OUTSIDE_1(size, lanes, V4, 4) \
	VUZP1 V4.B16, v.B16, v.B16

#define OUTSIDE_4(size, lanes, v, n) \
	OUTSIDE_2(size, lanes, v, n)  \
	OUTSIDE_2(size, lanes, V3, 3) \
	VUZP1 V3.B16, v.B16, v.B16

#define OUTSIDE_8(size, lanes, v, n) \
	OUTSIDE_4(size, lanes, v, n)  \
	OUTSIDE_4(size, lanes, V2, 2) \
	VUZP1 V2.B16, v.B16, v.B16

// NEXT stores the marks of the 32 values in V0 and V1, and continues with the next ones.
#define NEXT(label) \
	MASK_BITS(V0, V1, R6) \
	MVNW   R6, R6         \
	MOVW.P R6, 4(R0)      \
	SUB    $1, R2         \
	CBNZ   R2, label      \
	RET

// func markInRangeVector(marks *uint32, values unsafe.Pointer, words, size int, low, width int64)
TEXT ·markInRangeVector(SB), NOSPLIT, $0-48
	MOVD marks+0(FP), R0
	MOVD values+8(FP), R1
	MOVD words+16(FP), R2
	MOVD size+24(FP), R3
	MOVD low+32(FP), R4
	MOVD width+40(FP), R5
	LOAD_BIT_WEIGHTS
	CMP  $2, R3
	BLT  size1
	BEQ  size2
	CMP  $4, R3
	BEQ  size4
	VDUP R4, V20.D2
	VDUP R5, V21.D2

loop8:
	OUTSIDE_8(3, D2, V0, 0)
	OUTSIDE_8(3, D2, V1, 1)
	NEXT(loop8)

size4:
	VDUP R4, V20.S4
	VDUP R5, V21.S4

loop4:
	OUTSIDE_4(2, S4, V0, 0)
	OUTSIDE_4(2, S4, V1, 1)
	NEXT(loop4)

size2:
	VDUP R4, V20.H8
	VDUP R5, V21.H8

loop2:
	OUTSIDE_2(1, H8, V0, 0)
	OUTSIDE_2(1, H8, V1, 1)
	NEXT(loop2)

size1:
	VDUP R4, V20.B16
	VDUP R5, V21.B16

loop1:
	OUTSIDE_1(0, B16, V0, 0)
	OUTSIDE_1(0, B16, V1, 1)
	NEXT(loop1)
