package vec

// Bitmap returns a Validity backed by the given bitmap, in which a set bit marks a non-NULL row.
// The slice is not copied.
func Bitmap(bits []byte) Validity { return Validity{bits: bits} }
