package postgres

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/human"
)

// These constants are the time intervals that a receiver uses.
const (
	tickInterval  = 200 * time.Millisecond
	checkInterval = 5 * time.Second // how often to check the catalog and send a heartbeat to the server
	// progressInterval is how often the position of an idle table is checkpointed. Without these
	// checkpoints, the slot would retain the WAL that all other tables generate.
	progressInterval = 10 * time.Second
	// maxStall is how long a job keeps its connection while its queue is full. The limit is needed
	// because PostgreSQL cannot shut down while a connection has unconfirmed changes.
	maxStall   = 30 * time.Second
	maxSilence = 3 * time.Minute
)

// A receiver handles the messages of one replication connection.
type receiver struct {
	*replicator
	columns    []string
	positions  []int // position of each column in the table's rows; nil until the Relation message arrives
	relationID uint32
	width      int

	commitLSN pglogrepl.LSN // commit position of the current transaction; 0 between transactions
	changes   int64         // number of changes in the current transaction so far
	pending   item          // rows of the current transaction that are not queued yet
	decoded   pglogrepl.LSN // the table has no changes between the received position and this one
	confirmed pglogrepl.LSN

	lastItem, lastCheck, lastMessage time.Time
}

func newReceiver(r *replicator) *receiver {
	now := time.Now()
	return &receiver{
		replicator: r, columns: neededColumns(r.request), decoded: r.received.LSN,
		lastItem: now, lastCheck: now, lastMessage: now,
	}
}

// run handles messages until an error occurs. It returns nil once the follower is drained.
func (r *receiver) run(ctx context.Context) error {
	// If the slot was replaced before this connection acquired it, PostgreSQL silently starts at a
	// later position. Check for that case.
	if _, err := r.checkTable(ctx); err != nil {
		return err
	}
	// Deadlines are much cheaper than a context for each message.
	socket := r.conn.Conn()
	defer context.AfterFunc(ctx, func() { _ = socket.SetDeadline(time.Now()) })()
	for {
		if isDrained, err := r.tick(ctx); isDrained || err != nil {
			return err
		}
		deadline := time.Now().Add(tickInterval)
		if err := errors.Join(socket.SetReadDeadline(deadline),
			socket.SetWriteDeadline(deadline.Add(maxSilence))); err != nil {
			return err
		}
		for isFull := false; !isFull && time.Now().Before(deadline); _, _, isFull = r.queue.followerState() {
			m, err := r.conn.ReceiveMessage(context.Background())
			if pgconn.Timeout(err) {
				break
			}
			if r.lastMessage = time.Now(); err == nil {
				err = r.handle(ctx, m)
			}
			if err != nil {
				return err
			}
		}
	}
}

// tick does the periodic work, and waits while the queue is full.
func (r *receiver) tick(ctx context.Context) (isDrained bool, _ error) {
	for stalled := time.Now(); ; r.lastMessage = time.Now() {
		_, isDraining, isFull := r.queue.followerState()
		isDue := time.Since(r.lastCheck) >= checkInterval || isDraining && r.drainAt == 0
		if isDue {
			slot, err := r.checkTable(ctx)
			if err != nil {
				return false, err
			}
			if isDraining && r.drainAt == 0 {
				r.drainAt = slot.walEnd
			}
		}
		if time.Since(r.lastItem) >= progressInterval {
			r.saveProgress()
		}
		switch err := r.confirm(ctx, isDue); {
		case err != nil || ctx.Err() != nil:
			return false, cmp.Or(context.Cause(ctx), err)
		case r.drainAt != 0 && r.commitLSN == 0 && r.decoded >= r.drainAt:
			return true, nil
		case time.Since(r.lastMessage) > maxSilence:
			return false, errkind.Unavailable.New("the server has stopped sending changes")
		case !isFull:
			return false, nil
		case time.Since(stalled) > maxStall && !r.isTemporary:
			return false, errReconnect
		}
		if err := r.queue.waitUntil(ctx, time.After(time.Second), func() bool {
			return !r.queue.isFull()
		}); err != nil {
			return false, err
		}
	}
}

// checkTable returns an error if the table has changed in a way that replication does not report.
func (r *receiver) checkTable(ctx context.Context) (slotStatus, error) {
	r.lastCheck = time.Now()
	slot, err := r.check(ctx)
	if err != nil {
		return slot, err
	}
	r.queue.update(func() { r.queue.unreceived = int64(max(slot.walEnd, r.decoded) - r.decoded) })
	if r.isTemporary { // a temporary slot is confirmed without waiting for a checkpoint
		slot.confirmed = min(slot.confirmed, r.received.LSN)
	}
	if gap := r.findGap(slot); gap != "" {
		return slot, gapError{gap}
	}
	return slot, nil
}

// confirm reports the position up to which the server may remove WAL, because the query will not
// need it again. If isHeartbeat is set, it sends a message even if nothing has changed, and
// requests a reply.
func (r *receiver) confirm(ctx context.Context, isHeartbeat bool) error {
	acknowledged, _, _ := r.queue.followerState()
	lsn := acknowledged.LSN
	if r.isTemporary {
		lsn = r.decoded
	}
	if lsn <= r.confirmed && !isHeartbeat {
		return nil
	}
	r.confirmed = max(r.confirmed, lsn)
	return pglogrepl.SendStandbyStatusUpdate(ctx, r.conn, pglogrepl.StandbyStatusUpdate{
		WALWritePosition: r.confirmed, ReplyRequested: isHeartbeat,
	})
}

// saveProgress queues an item without rows, so that a job checkpoints and confirms its position.
func (r *receiver) saveProgress() {
	if !r.isTemporary && r.commitLSN == 0 && r.decoded > r.received.LSN && r.received.Partial == 0 {
		r.flush(r.decoded)
	}
}

// flush queues the pending rows. The lsn argument is the end position of their transaction, or 0 if
// the transaction has more rows.
func (r *receiver) flush(lsn pglogrepl.LSN) {
	it := r.pending
	it.table, it.after = r.tableName(), position{Slot: r.slot, Version: r.received.Version, LSN: lsn}
	if lsn == 0 {
		it.after.LSN, it.after.Partial, it.after.Changes = max(r.decoded, r.received.LSN), r.commitLSN, r.changes
	}
	r.enqueue(it)
	r.pending, r.lastItem = item{}, time.Now()
}

func (r *receiver) advance(lsn pglogrepl.LSN) {
	if r.commitLSN != 0 || r.received.Partial != 0 || lsn <= r.decoded {
		return
	}
	r.decoded = lsn
}

func (r *receiver) handle(ctx context.Context, m pgproto3.BackendMessage) error {
	switch m := m.(type) {
	case *pgproto3.ErrorResponse:
		return pgconn.ErrorResponseToPgError(m)
	case *pgproto3.CopyDone, *pgproto3.CommandComplete: // the server is shutting down
		return io.EOF
	case *pgproto3.CopyData:
		if m.Data[0] == pglogrepl.PrimaryKeepaliveMessageByteID {
			return r.handleKeepalive(ctx, m.Data[1:])
		}
		data, err := pglogrepl.ParseXLogData(m.Data[1:])
		if err != nil {
			return err
		}
		change, err := pglogrepl.Parse(data.WALData)
		if err != nil {
			return err
		}
		return r.handleChange(ctx, change)
	}
	return nil
}

func (r *receiver) handleKeepalive(ctx context.Context, data []byte) error {
	m, err := pglogrepl.ParsePrimaryKeepaliveMessage(data)
	if err != nil {
		return err
	}
	r.advance(m.ServerWALEnd) // for logical replication, this is how far the server has decoded
	r.queue.mu.Lock()
	r.queue.unreceived = 0
	r.queue.mu.Unlock()
	if !m.ReplyRequested {
		return nil
	}
	// Save the position, because a server that is shutting down waits until everything is
	// confirmed.
	r.saveProgress()
	// pause, because a server that is shutting down asks again immediately
	if err := backoff.Sleep(ctx, 10*time.Millisecond); err != nil {
		return err
	}
	return r.confirm(ctx, true)
}

func (r *receiver) handleChange(ctx context.Context, change pglogrepl.Message) error {
	switch m := change.(type) {
	case *pglogrepl.BeginMessage:
		if partial := r.received.Partial; partial != 0 && m.FinalLSN > partial {
			return gapError{"the server did not send the rest of a transaction"}
		}
		r.commitLSN, r.changes = m.FinalLSN, 0
	case *pglogrepl.CommitMessage:
		if r.changes > 0 {
			r.flush(m.TransactionEndLSN)
		}
		r.commitLSN = 0
		r.advance(m.TransactionEndLSN)
	case *pglogrepl.RelationMessage:
		return r.handleRelation(ctx, m)
	case *pglogrepl.InsertMessage:
		return r.handleRow(m.RelationID, nil, m.Tuple, true)
	case *pglogrepl.UpdateMessage:
		return r.handleRow(m.RelationID, m.OldTuple, m.NewTuple, m.OldTupleType == pglogrepl.UpdateMessageTupleTypeOld)
	case *pglogrepl.DeleteMessage:
		return r.handleRow(m.RelationID, m.OldTuple, nil, m.OldTupleType == pglogrepl.DeleteMessageTupleTypeOld)
	case *pglogrepl.TruncateMessage:
		if slices.Contains(m.RelationIDs, r.relationID) && r.positions != nil {
			r.startChange(len(r.pending.rows) > 0)
			r.pending.replaces = r.pending.replaces || !r.isRepeated()
		}
	}
	return nil
}

// handleRelation handles the description of a table. The server sends it before the table's first
// change, and again after the table is altered.
func (r *receiver) handleRelation(ctx context.Context, m *pglogrepl.RelationMessage) error {
	if fmt.Sprint(m.RelationID) != r.table.oid {
		return nil
	}
	if _, err := r.checkTable(ctx); err != nil {
		return err
	}
	r.relationID, r.width, r.positions = m.RelationID, len(m.Columns), make([]int, len(r.columns))
	for i, name := range r.columns {
		r.positions[i] = slices.IndexFunc(m.Columns, func(c *pglogrepl.RelationMessageColumn) bool {
			return c.Name == name
		})
		if r.positions[i] < 0 {
			return gapError{fmt.Sprintf("some replicated changes do not include column %q", name)}
		}
	}
	return nil
}

// startChange counts a change to the table. It first queues the pending rows if they are large, or
// if they must not be combined with this change.
func (r *receiver) startChange(mustFlush bool) {
	if mustFlush || len(r.pending.rows) >= maxPartBytes {
		r.flush(0)
	}
	r.changes++
}

// isRepeated reports whether the current change was already queued before the connection was
// reopened.
func (r *receiver) isRepeated() bool {
	return r.commitLSN == r.received.Partial && r.changes <= r.received.Changes
}

// handleRow handles an insertion, an update or a deletion. A tuple is nil if it does not apply.
func (r *receiver) handleRow(relationID uint32, before, after *pglogrepl.TupleData, isComplete bool) error {
	if relationID != r.relationID || r.positions == nil {
		return nil
	}
	if !isComplete {
		return gapError{"the table did not have REPLICA IDENTITY FULL when a row was changed"}
	}
	if r.startChange(r.pending.replaces && before != nil); r.isRepeated() {
		return nil
	}
	old, isOldValid := r.values(before, nil)
	now, isNewValid := r.values(after, old)
	switch {
	case !isOldValid || !isNewValid:
		return gapError{"a replicated change omits the value of a large (TOASTed) column"}
	case before != nil && after != nil && slices.EqualFunc(old, now, isSameValue):
		return nil // the update affects only columns that the query does not read
	}
	size := len(r.pending.rows)
	if before != nil && !r.request.InsertionsOnly {
		r.pending.rows = appendChange(r.pending.rows, old, true)
	}
	if after != nil {
		r.pending.rows = appendChange(r.pending.rows, now, false)
	}
	if size = len(r.pending.rows) - size; size > maxChangeBytes {
		return gapError{"a changed row is larger than " + human.Bytes(maxChangeBytes)}
	}
	return nil
}

// maxChangeBytes limits the old and new values of a row, so that they fit in a plan.
const maxChangeBytes = 32_000_000

func isSameValue(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

// values returns the needed columns of a tuple, which may be nil. PostgreSQL omits a large value
// that an update has not changed, so such a value is taken from the old tuple.
func (r *receiver) values(tuple *pglogrepl.TupleData, old [][]byte) (values [][]byte, ok bool) {
	if tuple == nil {
		return nil, true
	}
	if len(tuple.Columns) != r.width {
		return nil, false
	}
	values = make([][]byte, len(r.positions))
	for i, at := range r.positions {
		switch c := tuple.Columns[at]; {
		case c.DataType == pglogrepl.TupleDataTypeText:
			if values[i] = c.Data; c.Data == nil {
				values[i] = []byte{}
			}
		case c.DataType == pglogrepl.TupleDataTypeToast && old != nil:
			values[i] = old[i]
		case c.DataType != pglogrepl.TupleDataTypeNull:
			return nil, false
		}
	}
	return values, true
}
