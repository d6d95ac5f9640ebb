// These NEON instructions have no mnemonics in the Go assembler. The operands are register numbers
// in Go's order, with the destination last. The size is the base 2 logarithm of the bytes per lane.

#define THREE(opcode, size, m, n, d) WORD $((opcode) | ((size)<<22) | ((m)<<16) | ((n)<<5) | (d))

#define SIGNED_GREATER(size, m, n, d)  THREE(0x4e203400, size, m, n, d) // CMGT: n > m
#define SIGNED_MAX(size, m, n, d)      THREE(0x4e206400, size, m, n, d) // SMAX
#define SIGNED_MIN(size, m, n, d)      THREE(0x4e206c00, size, m, n, d) // SMIN
#define MULTIPLY(size, m, n, d)        THREE(0x4e209c00, size, m, n, d) // MUL
#define SATURATING_SUB(size, m, n, d)  THREE(0x6e202c00, size, m, n, d) // UQSUB: n - m
#define SHIFT_BY_LANE(size, m, n, d)   THREE(0x6e204400, size, m, n, d) // USHL: n << m, or n >> -m

// These sign-extend the lower or upper half of register n (SXTL and SXTL2).
#define EXTEND_LOW(size, n, d)  WORD $(0x0f00a400 | (1<<(19+(size))) | ((n)<<5) | (d))
#define EXTEND_HIGH(size, n, d) WORD $(0x4f00a400 | (1<<(19+(size))) | ((n)<<5) | (d))

// LOAD_BIT_WEIGHTS prepares V31 for MASK_BITS.
#define LOAD_BIT_WEIGHTS \
	MOVD $0x8040201008040201, R15 \
	VDUP R15, V31.D2

// MASK_BITS sets one bit of the result for each byte of a and b, whose bytes must be 0 or 255. It
// overwrites both registers.
#define MASK_BITS(a, b, result) \
	VAND  V31.B16, a.B16, a.B16 \
	VAND  V31.B16, b.B16, b.B16 \
	VADDP b.B16, a.B16, a.B16   \
	VADDP a.B16, a.B16, a.B16   \
	VADDP a.B16, a.B16, a.B16   \
	VMOV  a.S[0], result
