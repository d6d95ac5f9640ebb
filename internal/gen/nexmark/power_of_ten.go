package nexmark

import "math"

// powerOfTen returns 10^x for x from 0 to 6. It reproduces the single-precision result of the Linux
// C library, which is not always correctly rounded. The explicit conversions prevent fused
// multiply-add, so the result is the same on every architecture.
func powerOfTen(x float32) float32 {
	const steps = 32
	y := float64(float64(x) * 0x1.a934f0979b22bp+1) // log2(10), with the same rounding error as in the C library
	at := math.RoundToEven(y * steps)
	r := y - float64(at/steps)
	curve := float64(0x1.c6af84b912394p-5*r) + 0x1.ebfce50fac4f3p-3
	line := float64(0x1.62e42ff0c52d6p-1*r) + 1
	whole := int(at) / steps
	return float32((float64(curve*float64(r*r)) + line) * roots[int(at)%steps] * float64(int64(1)<<whole))
}

// roots[i] is 2^(i/32).
var roots = [32]float64{
	0x1p+0, 0x1.059b0d3158574p+0, 0x1.0b5586cf9890fp+0, 0x1.11301d0125b51p+0, 0x1.172b83c7d517bp+0,
	0x1.1d4873168b9aap+0, 0x1.2387a6e756238p+0, 0x1.29e9df51fdee1p+0,
	0x1.306fe0a31b715p+0, 0x1.371a7373aa9cbp+0, 0x1.3dea64c123422p+0, 0x1.44e086061892dp+0, 0x1.4bfdad5362a27p+0,
	0x1.5342b569d4f82p+0, 0x1.5ab07dd485429p+0, 0x1.6247eb03a5585p+0,
	0x1.6a09e667f3bcdp+0, 0x1.71f75e8ec5f74p+0, 0x1.7a11473eb0187p+0, 0x1.82589994cce13p+0, 0x1.8ace5422aa0dbp+0,
	0x1.93737b0cdc5e5p+0, 0x1.9c49182a3f090p+0, 0x1.a5503b23e255dp+0,
	0x1.ae89f995ad3adp+0, 0x1.b7f76f2fb5e47p+0, 0x1.c199bdd85529cp+0, 0x1.cb720dcef9069p+0, 0x1.d5818dcfba487p+0,
	0x1.dfc97337b9b5fp+0, 0x1.ea4afa2a490dap+0, 0x1.f50765b6e4540p+0,
}
