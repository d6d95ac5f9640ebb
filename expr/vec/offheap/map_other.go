//go:build !linux

package offheap

func mapMemory(int) []byte           { return nil }
func remapMemory([]byte, int) []byte { return nil }
func unmapMemory([]byte) bool        { return false }
func unregister([]byte) bool         { return false }
func unmapTogether([][]byte)         {}
