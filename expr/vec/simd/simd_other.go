//go:build !amd64

package simd

import "unsafe"

func hasAVX2() bool { return false }

const noAVX2 = "simd: AVX2 is not available"

func validUTF8AVX2(*byte, int, *[vectorBytes]byte) bool { panic(noAVX2) }
func findCandidateAVX2(*byte, int, *byte, int) int      { panic(noAVX2) }
func unpackBitsAVX2(*int32, *byte, int, int)            { panic(noAVX2) }
func boundsAVX2(unsafe.Pointer, int, int, *[8]uint64)   { panic(noAVX2) }
func widenAVX2(*int64, unsafe.Pointer, int, int)        { panic(noAVX2) }
func sumAVX2(*int64, int, *[2][4]int64)                 { panic(noAVX2) }

func markInRangeAVX2(*uint32, unsafe.Pointer, int, int, int64, int64) { panic(noAVX2) }

// CanPrefetch reports whether Prefetch has an effect on this architecture.
const CanPrefetch = false

// Prefetch does nothing on this architecture.
func Prefetch([]uintptr) {}
