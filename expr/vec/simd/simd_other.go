//go:build !amd64 && !arm64

package simd

import "unsafe"

func hasVectors() bool { return false }

const noVectors = "simd: vector instructions are not available"

func validUTF8Vector(*byte, int, *[vectorBytes]byte) bool { panic(noVectors) }
func findCandidateVector(*byte, int, *byte, int) int      { panic(noVectors) }
func unpackBitsVector(*int32, *byte, int, int)            { panic(noVectors) }
func boundsVector(unsafe.Pointer, int, int, *[8]uint64)   { panic(noVectors) }
func widenVector(*int64, unsafe.Pointer, int, int)        { panic(noVectors) }
func sumVector(*int64, int, *[2][4]int64)                 { panic(noVectors) }

func markInRangeVector(*uint32, unsafe.Pointer, int, int, int64, int64) { panic(noVectors) }

// CanPrefetch reports whether Prefetch has an effect on this architecture.
const CanPrefetch = false

// Prefetch does nothing on this architecture.
func Prefetch([]uintptr) {}
