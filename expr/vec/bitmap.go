package vec

// Bitmap returns a Validity backed by bits, in which a set bit marks a non-NULL row. The slice is
// not copied.
func Bitmap(bits []byte) Validity { return Validity{bits: bits} }
