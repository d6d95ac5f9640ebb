package flightsql

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/parser/lex"
	"github.com/rainsql/rainsql/server/flightsql/messages"
)

// put handles DoPut, which runs an update, binds parameter values or ingests rows.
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
		rows, err := s.update(c, stream, statement{Text: q.Query})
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
		err = in.bind(st, func(bound statement) error {
			n, err := s.update(c, stream, bound)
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
		err = in.bind(st, func(bound statement) error {
			if given++; given > 1 {
				return invalid("a query accepts only one row of parameters")
			}
			st = bound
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
		return status.Errorf(codes.Unimplemented, "%s is not supported", cmd.name)
	}
	return stream.SendMsg(&messages.PutResult{AppMetadata: messages.Marshal(answer)})
}

// update runs a statement that returns no result, and returns the number of rows written.
func (s *server) update(c caller, stream grpc.ServerStream, st statement) (int64, error) {
	r, err := s.start(c, st)
	if err != nil {
		return 0, err
	}
	if err := s.awaitSchema(stream.Context(), r); err != nil {
		return 0, err
	}
	defer s.remove(r, errGone)
	if len(r.schema.Fields()) == 0 {
		return r.RowsWritten(), nil
	}
	if !hasReturning(st.Text) {
		return 0, invalid("the statement returns rows; run it as a query")
	}
	defer r.CancelWith(stream.Context())()
	for ; ; r.Row = r.Batch.Rows { // the change has committed, so it must not be reported as a failure
		if ok, err := r.Next(nil); !ok {
			return r.RowsWritten(), err
		}
	}
}

func hasReturning(text string) bool {
	for t := range lex.Scan(text) {
		if t.Type == lex.Ident && strings.EqualFold(t.Value, "RETURNING") {
			return true
		}
	}
	return false
}

// sentMessages is an ipc.MessageReader that reads the messages of a DoPut call.
type sentMessages struct {
	stream grpc.ServerStream
	next   messages.FlightData // received but not yet returned
	memory *op.Reservation     // memory for the bound statement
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

// bind calls the given function with the bound statement for each row of parameter values. A
// statement without parameters is run once.
func (m *sentMessages) bind(st statement, run func(bound statement) error) error {
	t, err := parseTemplate(st.Text)
	if err != nil {
		return err
	}
	if t.Len() == 0 {
		return run(st)
	}
	rows, err := ipc.NewReaderFromMessageReader(m, ipc.WithAllocator(&boundedAllocator{left: maxBoundBytes}))
	if errors.Is(err, io.EOF) {
		return invalid("the statement has %d unbound parameters", t.Len())
	}
	if err != nil {
		return invalid("cannot read the parameter values: %v", err)
	}
	defer rows.Release()
	for rows.Next() {
		batch := rows.RecordBatch()
		order, err := columnsOf(t, batch.Schema())
		if err != nil {
			return err
		}
		for row := range int(batch.NumRows()) {
			values, err := valuesOf(batch, order, row)
			if err != nil {
				return err
			}
			size := t.Size(values)
			if size > maxBoundBytes {
				return invalid("the statement and its parameter values exceed %d MB", maxBoundBytes>>20)
			}
			m.memory.Release()
			if err := m.memory.Grow(2 * size); err != nil {
				return err
			}
			if err := run(statement{Text: st.Text, Values: values}); err != nil {
				return err
			}
		}
	}
	if err := rows.Err(); err != nil && !errors.Is(err, io.EOF) {
		return invalid("cannot read the parameter values: %v", err)
	}
	return nil
}

// boundedAllocator limits how much Arrow's reader allocates for compressed parameters, since the
// uncompressed size comes from the client and cannot be trusted. It panics at the limit, and the
// reader converts the panic to an error.
type boundedAllocator struct{ left int }

// Allocate implements memory.Allocator.
func (a *boundedAllocator) Allocate(size int) []byte { return a.Reallocate(size, nil) }

// Reallocate implements memory.Allocator.
func (a *boundedAllocator) Reallocate(size int, b []byte) []byte {
	if a.left -= size - len(b); a.left < 0 {
		panic(fmt.Errorf("decompressed size exceeds %d MB", maxBoundBytes>>20))
	}
	return memory.DefaultAllocator.Reallocate(size, b)
}

// Free implements memory.Allocator.
func (a *boundedAllocator) Free(b []byte) { a.left += len(b) }
