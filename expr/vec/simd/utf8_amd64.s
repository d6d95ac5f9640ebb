#include "textflag.h"

// The method is from Keiser and Lemire, "Validating UTF-8 In Less Than One Instruction Per Byte".
// Each table maps four bits of a pair of adjacent bytes to the errors that those bits allow. The
// pair has an error if all three tables allow it:
//
//	0x01 lead byte without continuation    0x10 surrogate
//	0x02 continuation after ASCII          0x20 overlong two-byte form
//	0x04 overlong three-byte form          0x40 overlong four-byte form, or above U+10FFFF
//	0x08 above U+10FFFF                    0x80 two continuations, which only long forms may have
DATA firstHigh<>+0(SB)/8, $0x0202020202020202
DATA firstHigh<>+8(SB)/8, $0x4915012180808080
GLOBL firstHigh<>(SB), RODATA|NOPTR, $16

DATA firstLow<>+0(SB)/8, $0xcbcbcb8b8383a3e7
DATA firstLow<>+8(SB)/8, $0xcbcbdbcbcbcbcbcb
GLOBL firstLow<>(SB), RODATA|NOPTR, $16

DATA secondHigh<>+0(SB)/8, $0x0101010101010101
DATA secondHigh<>+8(SB)/8, $0x01010101babaaee6
GLOBL secondHigh<>(SB), RODATA|NOPTR, $16

#define SPLAT(value, x, y) MOVL $value, AX; VMOVD AX, x; VPBROADCASTB x, y

// func validUTF8Vector(data *byte, blocks int, tail *[32]byte) bool
TEXT ·validUTF8Vector(SB), NOSPLIT, $0-25
	MOVQ data+0(FP), SI
	MOVQ blocks+8(FP), CX
	MOVQ tail+16(FP), DI
	VBROADCASTI128 firstHigh<>(SB), Y8
	VBROADCASTI128 firstLow<>(SB), Y9
	VBROADCASTI128 secondHigh<>(SB), Y10
	SPLAT(0x0f, X11, Y11)
	SPLAT(0x60, X12, Y12)
	SPLAT(0x70, X13, Y13)
	SPLAT(0x80, X14, Y14)
	VPXOR Y1, Y1, Y1 // previous block
	VPXOR Y7, Y7, Y7 // errors

loop:
	// Y3, Y4 and Y5 are the block delayed by one, two and three bytes.
	VMOVDQU (SI), Y0
	VPERM2I128 $0x21, Y0, Y1, Y2
	VPALIGNR $15, Y2, Y0, Y3
	VPALIGNR $14, Y2, Y0, Y4
	VPALIGNR $13, Y2, Y0, Y5
	VMOVDQA Y0, Y1

	VPSRLW $4, Y3, Y2
	VPAND Y11, Y2, Y2
	VPSHUFB Y2, Y8, Y2
	VPAND Y11, Y3, Y3
	VPSHUFB Y3, Y9, Y3
	VPSRLW $4, Y0, Y0
	VPAND Y11, Y0, Y0
	VPSHUFB Y0, Y10, Y0
	VPAND Y3, Y2, Y2
	VPAND Y0, Y2, Y2

	// The third and fourth byte of a character must be a second continuation.
	VPSUBUSB Y12, Y4, Y4
	VPSUBUSB Y13, Y5, Y5
	VPOR Y5, Y4, Y4
	VPAND Y14, Y4, Y4
	VPXOR Y4, Y2, Y2
	VPOR Y2, Y7, Y7

	ADDQ $32, SI
	DECQ CX
	JGT  loop
	MOVQ DI, SI // MOVQ preserves the flags
	JEQ  loop

	VPTEST Y7, Y7
	SETEQ ret+24(FP)
	VZEROUPPER
	RET
