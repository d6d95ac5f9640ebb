//go:build !linux

package exposition

// writeProcess does nothing, because process metrics are read from /proc, which requires Linux.
func (p *Page) writeProcess() {}
