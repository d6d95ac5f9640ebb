package compress

import (
	"bufio"
	"errors"
	"io"

	"github.com/klauspost/compress/gzip"
)

// gzipMembers reads the concatenated members of a gzip file. The last member may be followed by
// zeros, which tape archives and some tools add as padding.
type gzipMembers struct {
	in *bufio.Reader
	z  *gzip.Reader
}

func newMembers(r io.Reader) (*gzipMembers, error) {
	m := &gzipMembers{in: bufio.NewReaderSize(r, 64<<10)}
	var err error
	if m.z, err = gzip.NewReader(m.in); err != nil {
		return nil, err
	}
	m.z.Multistream(false)
	return m, nil
}

// Read implements io.Reader.
func (m *gzipMembers) Read(p []byte) (int, error) {
	n, err := m.z.Read(p)
	for n == 0 && errors.Is(err, io.EOF) {
		if err := m.next(); err != nil {
			return 0, err
		}
		n, err = m.z.Read(p)
	}
	if errors.Is(err, io.EOF) {
		err = nil // the next call checks for another member
	}
	return n, err
}

// next skips zero padding and starts the next member. It returns io.EOF if there are no more
// members.
func (m *gzipMembers) next() error {
	for {
		c, err := m.in.ReadByte()
		if err != nil {
			return err
		}
		if c == 0 {
			continue
		}
		_ = m.in.UnreadByte() // cannot fail after ReadByte
		if err := m.z.Reset(m.in); err != nil {
			if errors.Is(err, io.EOF) {
				return io.ErrUnexpectedEOF
			}
			return err
		}
		m.z.Multistream(false)
		return nil
	}
}

// Close releases the reader's resources.
func (m *gzipMembers) Close() error { return m.z.Close() }
