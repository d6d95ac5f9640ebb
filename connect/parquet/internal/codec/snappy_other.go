//go:build !amd64

package codec

func decodeSnappy(_, _ []byte) bool { return false }
