#include "textflag.h"
#include "neon_arm64.h"

// CHECK adds the errors in 16 bytes to V7. The algorithm and the tables are those of utf8_amd64.s.
#define CHECK(previous, block) \
	VEXT  $15, block.B16, previous.B16, V3.B16 \
	VEXT  $14, block.B16, previous.B16, V4.B16 \
	VEXT  $13, block.B16, previous.B16, V5.B16 \
	VUSHR $4, V3.B16, V2.B16                   \
	VTBL  V2.B16, [V8.B16], V2.B16             \
	VAND  V11.B16, V3.B16, V3.B16              \
	VTBL  V3.B16, [V9.B16], V3.B16             \
	VUSHR $4, block.B16, V6.B16                \
	VTBL  V6.B16, [V10.B16], V6.B16            \
	VAND  V3.B16, V2.B16, V2.B16               \
	VAND  V6.B16, V2.B16, V2.B16               \
	SATURATING_SUB(0, 12, 4, 4)                \
	SATURATING_SUB(0, 13, 5, 5)                \
	VORR  V5.B16, V4.B16, V4.B16               \
	VAND  V14.B16, V4.B16, V4.B16              \
	VEOR  V4.B16, V2.B16, V2.B16               \
	VORR  V2.B16, V7.B16, V7.B16

// func validUTF8Vector(data *byte, blocks int, tail *[32]byte) bool
TEXT ·validUTF8Vector(SB), NOSPLIT, $0-25
	MOVD data+0(FP), R0
	MOVD blocks+8(FP), R1
	MOVD tail+16(FP), R2
	VMOVQ $0x0202020202020202, $0x4915012180808080, V8
	VMOVQ $0xcbcbcb8b8383a3e7, $0xcbcbdbcbcbcbcbcb, V9
	VMOVQ $0x0101010101010101, $0x01010101babaaee6, V10
	VMOVI $0x0f, V11.B16
	VMOVI $0x60, V12.B16
	VMOVI $0x70, V13.B16
	VMOVI $0x80, V14.B16
	VMOVI $0, V1.B16 // previous bytes
	VMOVI $0, V7.B16 // errors

loop:
	VLD1.P 16(R0), [V0.B16]
	CHECK(V1, V0)
	VLD1.P 16(R0), [V1.B16]
	CHECK(V0, V1)
	SUBS $1, R1
	BGT  loop
	MOVD R2, R0 // MOVD preserves the flags
	BEQ  loop

	VMOV V7.D[0], R0
	VMOV V7.D[1], R1
	ORR  R0, R1
	CMP  $0, R1
	CSET EQ, R0
	MOVB R0, ret+24(FP)
	RET
