package simd

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"
)

func FuzzByteKernels(f *testing.F) {
	f.Add([]byte(strings.Repeat("größer als €", 9)), []byte("als"), uint8(11))
	f.Fuzz(func(t *testing.T, data, sep []byte, width uint8) {
		if got := ValidUTF8(data); got != utf8.Valid(data) {
			t.Errorf("ValidUTF8 = %v", got)
		}
		if got := Index(data, sep); got != bytes.Index(data, sep) {
			t.Errorf("Index = %d", got)
		}
		values, w := make([]int32, len(data)), int(width%32)
		for i, got := range values[:UnpackBits(values, data, w)] {
			want := int32(0)
			for bit := range w {
				want |= int32(data[(i*w+bit)/8]>>((i*w+bit)%8)&1) << bit
			}
			if got != want {
				t.Fatalf("value %d of width %d is %d, want %d", i, w, got, want)
			}
		}
	})
}
