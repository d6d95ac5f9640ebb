package connect

import (
	"bytes"
	"hash/crc32"
)

const (
	maxCachedFooterBytes = 32 << 20
	// decodedFooterFactor estimates the size of a decoded footer relative to its encoding.
	decodedFooterFactor = 8
)

type footerKey struct {
	fileSize int64
	checksum uint32
}

type cachedFooter struct {
	encoded []byte
	decoded any
}

// DecodedFooter returns the result of decode for the footer of a file, and reuses the result for
// files with the same size and footer. An entry cannot become stale, because the caller has just
// read the footer. The result may refer to the bytes that decode receives, and is shared by
// concurrent queries. c may be nil.
func (c *SampleCache) DecodedFooter(footer []byte, fileSize int64, decode func([]byte) (any, error)) (any, error) {
	cost := decodedFooterFactor * int64(len(footer))
	if c == nil || cost > maxCachedFooterBytes {
		return decode(footer)
	}
	key := footerKey{fileSize, crc32.ChecksumIEEE(footer)}
	if known, ok := c.footers.Get(key); ok && bytes.Equal(known.encoded, footer) {
		return known.decoded, nil
	}
	footer = bytes.Clone(footer) // the caller's slice may be part of a larger buffer
	decoded, err := decode(footer)
	if err == nil {
		c.footers.Add(key, cachedFooter{footer, decoded}, cost)
	}
	return decoded, err
}
