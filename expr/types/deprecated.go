package types

// Common is the former name of CommonType.
//
// Deprecated: Use CommonType.
func Common(a, b Type) (t Type, ok bool) {
	return CommonType(a, b)
}
