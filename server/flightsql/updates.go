package flightsql

import (
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/server/flightsql/messages"
)

// put answers a DoPut: a text that gives no rows, or the values of parameters.
func (s *server) put(c caller, stream grpc.ServerStream) error {
	first := &messages.FlightData{}
	if err := stream.RecvMsg(first); err != nil {
		return err
	}
	in := &sentMessages{stream: stream, next: *first, memory: s.access.Memory().Reserve("request")}
	defer in.memory.Release()
	if in.next.FlightDescriptor == nil {
		return invalid("the first message has no command")
	}
	cmd, err := parseCommand(in.next.FlightDescriptor.Cmd)
	if err != nil {
		return err
	}
	var answer any
	switch cmd.name {
	case "CommandStatementUpdate":
		var q messages.StatementText
		if err := cmd.decode(&q); err != nil {
			return err
		}
		rows, err := s.update(c, stream, q.Query)
		if err != nil {
			return err
		}
		answer = &messages.UpdateResult{RecordCount: rows}
	case "CommandPreparedStatementUpdate":
		st, err := cmd.statement()
		if err != nil {
			return err
		}
		var rows int64
		err = in.bind(st, func(text string) error {
			n, err := s.update(c, stream, text)
			rows += n
			return err
		})
		if err != nil {
			return err
		}
		answer = &messages.UpdateResult{RecordCount: rows}
	case "CommandPreparedStatementQuery":
		st, err := cmd.statement()
		if err != nil {
			return err
		}
		given := 0
		err = in.bind(st, func(text string) error {
			if given++; given > 1 {
				return invalid("a query takes one row of parameters")
			}
			st.Bound = text
			return nil
		})
		if err != nil {
			return err
		}
		answer = &messages.Handle{Handle: messages.Marshal(&st)}
	case "CommandStatementIngest":
		rows, err := s.ingest(c, stream, cmd, first)
		if err != nil {
			return err
		}
		answer = &messages.UpdateResult{RecordCount: rows}
	default:
		return status.Errorf(codes.Unimplemented, "%s is not answered here", cmd.name)
	}
	return stream.SendMsg(&messages.PutResult{AppMetadata: messages.Marshal(answer)})
}

// update runs a text for what it writes, and returns how many rows that is.
func (s *server) update(c caller, stream grpc.ServerStream, text string) (int64, error) {
	r, err := s.start(c, text)
	if err != nil {
		return 0, err
	}
	if err := s.awaitSchema(stream.Context(), r); err != nil {
		return 0, err
	}
	defer s.remove(r, errGone)
	if len(r.schema.Fields()) > 0 {
		return 0, invalid("the text gives rows: run it as a query")
	}
	return r.RowsWritten(), nil
}

// sentMessages reads the messages of a DoPut as a stream of Arrow. It implements ipc.MessageReader.
type sentMessages struct {
	stream grpc.ServerStream
	next   messages.FlightData // which was received already
	memory *op.Reservation     // for the statement with its values
}

// Message implements ipc.MessageReader.
func (m *sentMessages) Message() (*ipc.Message, error) {
	for len(m.next.DataHeader) == 0 {
		next := &messages.FlightData{}
		if err := m.stream.RecvMsg(next); err != nil {
			return nil, err
		}
		m.next = *next
	}
	head, body := memory.NewBufferBytes(m.next.DataHeader), memory.NewBufferBytes(m.next.DataBody)
	m.next = messages.FlightData{}
	return ipc.NewMessage(head, body), nil
}

// Retain implements ipc.MessageReader.
func (*sentMessages) Retain() {}

// Release implements ipc.MessageReader.
func (*sentMessages) Release() {}

// bind calls run with the text for each row of values. A statement without parameters is run once.
func (m *sentMessages) bind(st statement, run func(text string) error) error {
	t, err := parseTemplate(st.Text)
	if err != nil {
		return err
	}
	if t.values == 0 {
		return run(st.Text)
	}
	rows, err := ipc.NewReaderFromMessageReader(m, ipc.WithAllocator(&boundedAllocator{left: maxBoundBytes}))
	if errors.Is(err, io.EOF) {
		return invalid("the statement has %d parameters without values", t.values)
	}
	if err != nil {
		return invalid("the values of parameters cannot be read: %v", err)
	}
	defer rows.Release()
	for rows.Next() {
		batch := rows.RecordBatch()
		order, err := t.columnsOf(batch.Schema())
		if err != nil {
			return err
		}
		for row := range int(batch.NumRows()) {
			literals, err := literalsOf(batch, order, row)
			if err != nil {
				return err
			}
			size := t.boundSize(literals)
			if size > maxBoundBytes {
				return invalid("with the values of its parameters, a statement can have at most %d MB", maxBoundBytes>>20)
			}
			m.memory.Release()
			if err := m.memory.Grow(2 * size); err != nil {
				return err
			}
			if err := run(t.withLiterals(literals)); err != nil {
				return err
			}
		}
	}
	if err := rows.Err(); err != nil && !errors.Is(err, io.EOF) {
		return invalid("the values of parameters cannot be read: %v", err)
	}
	return nil
}

// boundedAllocator limits what Arrow's reader allocates for compressed parameters, whose size the
// client merely claims. The reader turns the panic into an error.
type boundedAllocator struct{ left int }

// Allocate implements memory.Allocator.
func (a *boundedAllocator) Allocate(size int) []byte { return a.Reallocate(size, nil) }

// Reallocate implements memory.Allocator.
func (a *boundedAllocator) Reallocate(size int, b []byte) []byte {
	if a.left -= size - len(b); a.left < 0 {
		panic(fmt.Errorf("they take more than %d MB when decompressed", maxBoundBytes>>20))
	}
	return memory.DefaultAllocator.Reallocate(size, b)
}

// Free implements memory.Allocator.
func (a *boundedAllocator) Free(b []byte) { a.left += len(b) }

// literalsOf returns the values of a row, whose columns come in another order. Arrow's reader does not check all of what a client has sent.
func literalsOf(batch arrow.RecordBatch, order []int, row int) (literals []string, err error) {
	defer func() {
		if fault := recover(); fault != nil {
			err = invalid("the values of parameters are damaged: %v", fault)
		}
	}()
	literals = make([]string, len(order))
	for i, col := range order {
		if literals[i], err = literal(batch.Column(col), row); err != nil {
			return nil, err
		}
	}
	return literals, nil
}

// columnsOf returns the column with each value: by name if all places have one that a column has, else by order.
func (t template) columnsOf(schema *arrow.Schema) ([]int, error) {
	if n := schema.NumFields(); n != t.values {
		return nil, invalid("the statement has %d parameters, and %d values came", t.values, n)
	}
	order, byName := make([]int, t.values), make([]int, t.values)
	named := true
	for i, name := range t.names() {
		order[i] = i
		if found := schema.FieldIndices(name); len(found) == 1 {
			byName[i] = found[0]
		} else {
			named = false
		}
	}
	if named {
		return byName, nil
	}
	return order, nil
}
