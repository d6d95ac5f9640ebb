package frame

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/rainsql/rainsql/exec/op"
)

// Kind is the kind of a frame.
type Kind uint8

// The kinds of frames.
const (
	Batch    Kind = iota + 1 // a batch of rows
	EndSplit                 // all rows of a split have been sent
	Close                    // the producer has finished
	Error                    // an error that ends the stream at a split
	Credit                   // from a consumer: the number of messages that it has consumed
	Enough                   // from a consumer: it wants no more rows

	inPieces // header of a multi-message frame; see Send
)

var kindNames = [...]string{
	Batch: "a batch", EndSplit: "an end-of-split marker", Close: "an end-of-stream marker", Error: "an error",
	Credit: "credit", Enough: "enough", inPieces: "a multi-message header",
}

// String describes the kind for error messages.
func (k Kind) String() string {
	if int(k) < len(kindNames) && k > 0 {
		return kindNames[k]
	}
	return fmt.Sprintf("kind %d", uint8(k))
}

// Frame limits, which both ends enforce.
const (
	MaxBytes = 256 << 20 // size of a frame
	MaxRows  = 4 << 20   // rows in a batch, or in an array whose values take no space
	MaxText  = 16 << 10  // bytes of error text; longer text is truncated

	MaxCredit = 1 << 16 // credit granted by one frame

	maxTexts = 1024 // string buffers per frame, dictionary or view column
	maxDepth = 64   // nesting depth of types
)

// Message is the content of a frame.
type Message struct {
	Consumer, Producer int // task numbers
	Kind               Kind
	// the split or -1 for Batch, EndSplit and Error messages; the amount for Credit messages
	Split int
	Batch *op.Batch // set for Batch messages; must not have a selection vector
	Text  string    // set for Error messages
}

// Layout of the frame header, whose fields are at fixed offsets.
const (
	magic    = "RF\x01" // the last byte is the version
	headSize = 32

	atKind     = 3
	atDescribe = 4 // end offset of the description
	atConsumer = 8
	atProducer = 12
	atSplit    = 16
	atRows     = 24
	atColumns  = 28
)

// usesSplit reports whether frames of this kind use the header's split field.
func (k Kind) usesSplit() bool {
	return k == Batch || k == EndSplit || k == Error || k == Credit || k == inPieces
}

func alignToEight(n int) int { return (n + 7) &^ 7 }

// appendHead appends the header of message m to b. The caller sets the end offset of the
// description.
func appendHead(b []byte, m *Message, rows, columns int) ([]byte, error) {
	for _, task := range []int{m.Consumer, m.Producer} {
		if task < 0 || task > math.MaxInt32 {
			return nil, fmt.Errorf("task number %d is out of range", task)
		}
	}
	if m.Split < -1 {
		return nil, fmt.Errorf("split number %d is out of range", m.Split)
	}
	b = append(append(b, magic...), byte(m.Kind))
	le := binary.LittleEndian
	b = le.AppendUint32(b, headSize)
	b = le.AppendUint32(b, uint32(m.Consumer))
	b = le.AppendUint32(b, uint32(m.Producer))
	b = le.AppendUint64(b, uint64(m.Split))
	b = le.AppendUint32(b, uint32(rows))
	return le.AppendUint32(b, uint32(columns)), nil
}

// head is the result of parseHead.
type head struct {
	Message
	describe      int
	rows, columns int
}

// parseHead parses and validates a frame header.
func parseHead(b []byte) (h head, err error) {
	if len(b) < headSize {
		return h, fmt.Errorf("too short: %d bytes", len(b))
	}
	if len(b) > MaxBytes {
		return h, fmt.Errorf("too long: %d bytes", len(b))
	}
	if string(b[:len(magic)]) != magic {
		return h, fmt.Errorf("invalid magic number or version %q", b[:len(magic)])
	}
	le := binary.LittleEndian
	consumer, producer, split := le.Uint32(b[atConsumer:]), le.Uint32(b[atProducer:]), int64(le.Uint64(b[atSplit:]))
	describe, rows, columns := le.Uint32(b[atDescribe:]), le.Uint32(b[atRows:]), le.Uint32(b[atColumns:])
	switch {
	case consumer > math.MaxInt32 || producer > math.MaxInt32:
		return h, errors.New("task number is out of range")
	case split < -1 || split > math.MaxInt:
		return h, errors.New("split number is out of range")
	case int64(describe) < headSize || int64(describe) > int64(len(b)):
		return h, errors.New("description length is out of range")
	case rows > MaxRows:
		return h, fmt.Errorf("too many rows in a batch: %d", rows)
	}
	h.Message = Message{Consumer: int(consumer), Producer: int(producer), Kind: Kind(b[atKind]), Split: int(split)}
	h.describe, h.rows, h.columns = int(describe), int(rows), int(columns)
	switch h.Kind {
	case Batch:
		return h, nil
	case EndSplit, Close, Error, Credit, Enough, inPieces:
		if rows != 0 || columns != 0 || describe != headSize || h.Kind != Error && len(b) != headSize ||
			!h.Kind.usesSplit() && split != -1 {
			return h, fmt.Errorf("%s has unexpected data", h.Kind)
		}
		switch {
		case h.Kind == Credit && (split < 1 || split > MaxCredit):
			return h, fmt.Errorf("invalid credit %d", split)
		case h.Kind == inPieces && (split <= MaxMessage || split > MaxBytes):
			return h, fmt.Errorf("invalid size %d for a multi-message frame", split)
		}
		return h, nil
	}
	return h, fmt.Errorf("unknown frame %s", h.Kind)
}
