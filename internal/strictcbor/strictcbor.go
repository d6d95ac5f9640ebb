// Package strictcbor provides strict CBOR encoding for logs and snapshots. Decoding either returns
// exactly the encoded value or fails. Lengths are limited, and tags, duplicate keys and unknown
// fields are errors.
package strictcbor

import "github.com/fxamacker/cbor/v2"

// MaxList is the maximum number of elements in an array.
const MaxList = 1 << 16

// Enc and Dec are the encoding and decoding modes. Both are safe for concurrent use.
var (
	Enc = must(cbor.EncOptions{}.EncMode())
	Dec = must(cbor.DecOptions{
		DupMapKey:         cbor.DupMapKeyEnforcedAPF,
		IndefLength:       cbor.IndefLengthForbidden,
		TagsMd:            cbor.TagsForbidden,
		ExtraReturnErrors: cbor.ExtraDecErrorUnknownField,
		UTF8:              cbor.UTF8RejectInvalid,
		MaxNestedLevels:   4,
		MaxArrayElements:  MaxList,
		MaxMapPairs:       32,
	}.DecMode())
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err) // fails only for invalid options, which any test detects
	}
	return v
}
