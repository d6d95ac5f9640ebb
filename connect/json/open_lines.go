package json

import (
	"bytes"
	"context"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
)

// OpenLines is like Open, but for text in memory that has one object on each line. It detects
// neither the layout nor the encoding, so an invalid first line is treated like any other invalid
// row.
func OpenLines(ctx context.Context, lines []byte, display string, o connect.Options) (*scan.Source, error) {
	o.UsualLayout = true
	return openAt(ctx, memoryInput{bytes.NewReader(lines)}, 0, display, "jsonl", o)
}

type memoryInput struct{ *bytes.Reader }

func (memoryInput) Forget(int64) {}
func (memoryInput) Close() error { return nil }
