#include "textflag.h"
#include "neon_arm64.h"

// SELECTORS turns the bit offsets of four values into the indexes of their bytes, and into shifts.
#define SELECTORS(offsets, indexes, indexesNumber, shifts) \
	VUSHR $3, offsets.S4, indexes.S4             \
	MULTIPLY(2, 20, indexesNumber, indexesNumber) \
	VADD  V21.S4, indexes.S4, indexes.S4         \
	VAND  V22.B16, offsets.B16, shifts.B16       \
	VSUB  shifts.S4, V23.S4, shifts.S4

// func unpackBitsVector(dst *int32, data *byte, groups, width int)
TEXT ·unpackBitsVector(SB), NOSPLIT, $0-32
	MOVD dst+0(FP), R0
	MOVD data+8(FP), R1
	MOVD groups+16(FP), R2
	MOVD width+24(FP), R3

	// V0 and V1 are the bit offsets of the values in each half of a group. The second half is loaded
	// from byte width/2 of the group, so its values start at bit 4 if the width is odd.
	VMOVQ $0x0000000100000000, $0x0000000300000002, V0
	VDUP R3, V1.S4
	MULTIPLY(2, 1, 0, 0)
	AND  $1, R3, R4
	LSL  $2, R4
	VDUP R4, V1.S4
	VADD V0.S4, V1.S4, V1.S4

	VMOVI $1, V20.B16
	MOVD $0x03020100, R4
	VDUP R4, V21.S4
	MOVD $7, R4
	VDUP R4, V22.S4
	VMOVI $0, V23.B16
	SELECTORS(V0, V2, 2, V4)
	SELECTORS(V1, V3, 3, V5)
	MOVD $1, R4
	LSL  R3, R4
	SUB  $1, R4
	VDUP R4, V6.S4
	ADD  R3>>1, R1, R5

loop:
	VLD1.P (R1)(R3), [V0.B16]
	VLD1.P (R5)(R3), [V1.B16]
	VTBL V2.B16, [V0.B16], V0.B16
	VTBL V3.B16, [V1.B16], V1.B16
	SHIFT_BY_LANE(2, 4, 0, 0)
	SHIFT_BY_LANE(2, 5, 1, 1)
	VAND V6.B16, V0.B16, V0.B16
	VAND V6.B16, V1.B16, V1.B16
	VST1.P [V0.B16, V1.B16], 32(R0)
	SUB  $1, R2
	CBNZ R2, loop
	RET
