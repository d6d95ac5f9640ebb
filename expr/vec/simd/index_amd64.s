#include "textflag.h"

// func findCandidateVector(data *byte, blocks int, sep *byte, n int) int
TEXT ·findCandidateVector(SB), NOSPLIT, $0-40
	MOVQ data+0(FP), SI
	MOVQ blocks+8(FP), CX
	MOVQ sep+16(FP), DI
	MOVQ n+24(FP), R9
	MOVQ R9, R8
	SHRQ $1, R8
	DECQ R9
	VPBROADCASTB (DI), Y0
	VPBROADCASTB (DI)(R8*1), Y1
	VPBROADCASTB (DI)(R9*1), Y2
	ADDQ SI, R8
	ADDQ SI, R9
	SHLQ $5, CX
	XORQ BX, BX

loop:
	VPCMPEQB (SI)(BX*1), Y0, Y3
	VPCMPEQB (R8)(BX*1), Y1, Y4
	VPCMPEQB (R9)(BX*1), Y2, Y5
	VPAND Y4, Y3, Y3
	VPAND Y5, Y3, Y3
	VPMOVMSKB Y3, AX
	TESTL AX, AX
	JNE  found
	ADDQ $32, BX
	CMPQ BX, CX
	JLT  loop
	JMP  done

found:
	BSFL AX, AX
	ADDQ AX, BX

done:
	MOVQ BX, ret+32(FP)
	VZEROUPPER
	RET
