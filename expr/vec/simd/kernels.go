//go:build amd64 || arm64

package simd

import "unsafe"

// validUTF8Vector validates one or more 32-byte blocks, followed by the tail.
//
//go:noescape
func validUTF8Vector(data *byte, blocks int, tail *[vectorBytes]byte) bool

// findCandidateVector returns the first of blocks*32 offsets at which the first, middle and last
// byte of sep match, or blocks*32 if there is none. It reads blocks*32+n-1 bytes of data.
//
//go:noescape
func findCandidateVector(data *byte, blocks int, sep *byte, n int) int

// unpackBitsVector decodes one or more groups of eight values.
//
//go:noescape
func unpackBitsVector(dst *int32, data *byte, groups, width int)

// boundsVector stores the minimum and then the maximum of each lane of the 32-byte blocks. The size
// argument is the width of a value in bytes.
//
//go:noescape
func boundsVector(values unsafe.Pointer, blocks, size int, lanes *[8]uint64)

// widenVector sign-extends one or more groups of 16 values.
//
//go:noescape
func widenVector(dst *int64, src unsafe.Pointer, groups, size int)

// sumVector adds one or more groups of eight values. For each lane, it stores the sum of
// the upper halves with their sign bits flipped, and then the wrapped sum of the values.
//
//go:noescape
func sumVector(values *int64, groups int, lanes *[2][4]int64)

// markInRangeVector marks the values for which value-low <= width, in signed arithmetic that wraps.
//
//go:noescape
func markInRangeVector(marks *uint32, values unsafe.Pointer, words, size int, low, width int64)

// CanPrefetch reports whether Prefetch has an effect on this architecture.
const CanPrefetch = true

// Prefetch starts loading memory into the CPU cache and does not wait for it. Invalid addresses are
// ignored.
//
//go:noescape
func Prefetch(addresses []uintptr)
