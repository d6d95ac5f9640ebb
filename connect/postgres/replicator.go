package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/secrets"
)

// A replicator keeps a replication connection open, and fills a queue with snapshots and changes.
// Once the start method has returned, the fields after the queue field are used only by the
// replicator's goroutine.
type replicator struct {
	connector   *postgresConnector
	settings    *settings
	request     connector.FollowRequest
	slot        string
	isTemporary bool // set if the slot is dropped when the connection ends
	cancel      context.CancelFunc
	stopped     chan struct{}
	queue       *queue

	conn     *pgconn.PgConn // nil while disconnected
	table    *followedTable
	received position // the position after the last item that was queued
	// gap explains why the changes after the received position are incomplete. It is empty if they
	// are complete.
	gap        string
	isExported bool          // set while the connection holds a snapshot that the query has not read yet
	drainAt    pglogrepl.LSN // the end of the WAL when draining started, or 0
}

// A gapError is the error that ends a connection if the changes that it delivers are incomplete.
type gapError struct{ reason string }

func (e gapError) Error() string { return e.reason }

// errReconnect means that the replicator should reconnect later. A connection is either unnecessary
// or impossible until the query makes progress.
var errReconnect = errors.New("replication is paused until the query makes progress")

// start connects to the database and starts the replicator's goroutine. The first snapshot is
// queued before start returns, so that the first epoch does not see an empty table.
func (r *replicator) start(ctx context.Context) error {
	ctx, r.cancel = context.WithCancel(ctx)
	if err := r.connect(ctx); err != nil && !errors.Is(err, errReconnect) {
		r.cancel()
		r.disconnect()
		return err
	}
	r.stopped = make(chan struct{})
	go func() {
		defer close(r.stopped)
		err := r.run(ctx)
		r.queue.update(func() { r.queue.failure, r.queue.isDrained = err, err == nil })
	}()
	return nil
}

// warnAfter is how long the database may be unreachable before a warning is issued.
const warnAfter = 10 * time.Second

// run receives changes until ctx is canceled, a permanent error occurs, or the follower is drained.
func (r *replicator) run(ctx context.Context) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("cannot decode a replication message: %v", v)
		}
		r.disconnect()
	}()
	err = errReconnect
	for failures, lastSuccess := 0, time.Now(); ; failures++ {
		if r.conn != nil {
			began := time.Now()
			if err = r.stream(ctx); time.Since(began) > warnAfter {
				failures = 0
			}
			lastSuccess = time.Now()
		}
		gap, isGap := errors.AsType[gapError](err)
		switch kind := kindOf(err); {
		case err == nil || ctx.Err() != nil:
			return context.Cause(ctx)
		case isGap:
			r.gap = gap.reason
		case !errors.Is(err, errReconnect) && kind != errkind.Unavailable && kind != errkind.Conflict:
			return err
		case time.Since(lastSuccess) >= warnAfter:
			r.setWarnings([]connector.Warning{{
				Text: secrets.Mask(r.settings.explain(err).Error()),
				Hint: "the query will continue when the database is available again",
			}})
		}
		r.disconnect()
		if err := r.queue.waitUntil(ctx, nil, func() bool { return !r.queue.isFull() }); err != nil {
			return err
		}
		if err := backoff.Sleep(ctx, backoff.Exponential(failures, 50*time.Millisecond, 2*time.Second)); err != nil {
			return err
		}
		if err = r.connect(ctx); err != nil {
			r.disconnect()
		}
	}
}

func (r *replicator) setWarnings(list []connector.Warning) {
	r.queue.update(func() { r.queue.warnings = list })
}

func (r *replicator) disconnect() {
	if r.conn != nil {
		closeConnection(r.conn)
	}
	r.conn, r.isExported = nil, false
}

// check reads the state of the table and the slot, and updates the warnings.
func (r *replicator) check(ctx context.Context) (slot slotStatus, _ error) {
	err := r.connector.inTransaction(ctx, r.settings, beginReading, func(tx *transaction) error {
		t, err := tx.checkFollowedTable(ctx, r.request)
		if err == nil {
			r.table = t
			slot, err = tx.readSlot(ctx, r.slot)
		}
		return err
	})
	if err == nil {
		r.setWarnings(slot.warnings(r.settings, r.slot))
	}
	return slot, err
}

// findGap returns the reason why the slot cannot continue from the received position, or "" if it
// can.
func (r *replicator) findGap(slot slotStatus) string {
	switch at, now := r.received, r.table.version; {
	case r.gap != "":
		return r.gap
	case at.Slot != r.slot && r.isTemporary:
		return "the query is not a job, so its temporary replication slot was dropped when it stopped"
	case at.Slot != r.slot:
		return "the job was restored or its URL was changed, so it has a new replication slot"
	case !slot.exists:
		return "the replication slot no longer exists"
	case slot.isLost:
		return "PostgreSQL has removed WAL files that the replication slot still needs"
	case slot.confirmed == 0 || slot.confirmed > at.LSN || slot.walEnd < at.LSN:
		return "the replication slot does not match the checkpoint"
	case now.Identity != at.Version.Identity:
		return "the table or its publication has been replaced"
	case now.Contents != at.Version.Contents && !r.request.InsertionsOnly:
		return "the table's columns or partitions have been altered"
	}
	return ""
}

// connect opens the replication connection. It creates a new slot unless the existing one can
// continue.
func (r *replicator) connect(ctx context.Context) error {
	slot, err := r.check(ctx)
	if err == nil && r.table.version.Identity == "" {
		if r.request.Table.Options.Custom["publication"] != "" {
			return r.settings.errorf("", "publication %s does not exist", r.table.publication)
		}
		if r.request.IsReadOnly {
			return r.settings.errorf("create the publication by following the table in a job, "+
				"or set the publication option",
				"the table has no publication, and this session is not allowed to create one")
		}
		if err = r.connector.createPublication(ctx, r.settings, r.table); err == nil {
			slot, err = r.check(ctx)
		}
	}
	if err != nil {
		return err
	}
	isNew, gap := r.received == position{}, r.findGap(slot)
	if !isNew && r.isTemporary && r.received.Slot == r.slot && r.gap == "" {
		gap = "the query is not a job, so its temporary replication slot was dropped with its connection"
	}
	if !isNew && gap != "" && r.request.InsertionsOnly {
		return r.settings.errorf("start over by creating a new job or adding (mode = 'replace'), "+
			"or add the key option to the target",
			"the query has missed some changes, because %s; reading the table again would duplicate its rows", gap)
	}
	if !isNew && gap != "" && !r.isTemporary {
		if err := r.proveOwnership(ctx); err != nil {
			return err
		}
	}
	err = r.connector.inTransaction(ctx, r.settings, beginReading, func(tx *transaction) error {
		if gap != "" {
			return tx.dropSlot(ctx, r.slot)
		}
		return tx.disconnectSlot(ctx, r.slot)
	})
	if err == nil {
		err = r.openConnection(ctx)
	}
	if err != nil || gap == "" {
		return err
	}
	if err := r.createSlot(ctx, isNew && r.request.FromEnd); err != nil || isNew {
		return err
	}
	r.queue.update(func() {
		r.queue.notices = append(r.queue.notices,
			secrets.Mask(r.settings.url)+": reading the table again, because "+gap)
	})
	return nil
}

// proveOwnership checks that this server still drives the job, by waiting until an epoch without
// rows has committed. A server that has lost the job cannot commit. Such a server must neither drop
// its successor's slot nor recreate the slot of a dropped job.
func (r *replicator) proveOwnership(ctx context.Context) error {
	if r.stopped == nil { // epochs cannot run until the start method has returned
		return errReconnect
	}
	r.enqueue(item{table: r.tableName(), after: r.received})
	return r.queue.waitForCommit(ctx)
}

func (r *replicator) openConnection(ctx context.Context) error {
	cfg, err := r.settings.config()
	if err != nil {
		return err
	}
	cfg.RuntimeParams["replication"] = "database"
	if r.conn, err = pgconn.ConnectConfig(ctx, cfg); hasCode(err, insufficientPrivilege) {
		e := r.settings.errorf("run ALTER ROLE "+quoteName(cfg.User)+" REPLICATION",
			"FOLLOW requires a replication role")
		e.Err = errkind.FileDenied.Wrap(err)
		return e
	} else if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return r.conn.Exec(ctx, strings.ReplaceAll(textSettings, "SET LOCAL", "SET")+
		"SET statement_timeout = 0; SET idle_in_transaction_session_timeout = 0").Close()
}

// createTimeout limits how long creating a slot may take. Creating a slot waits for all running
// write transactions.
const createTimeout = 5 * time.Minute

const slowCreation = 3 * time.Second

func (r *replicator) reportSlowCreation(ctx context.Context) {
	const sql = `SELECT min(pid) FROM pg_stat_activity WHERE pid = ANY (pg_blocking_pids($1))`
	text := "cannot create the replication slot until all open write transactions have ended"
	// ignore errors, because the process ID is optional in the message
	_ = r.connector.inTransaction(ctx, r.settings, beginReading, func(tx *transaction) error {
		row, err := tx.queryRow(ctx, sql, fmt.Sprint(r.conn.PID()))
		if row != nil && row[0] != "" {
			text += ", including the transaction of process " + row[0]
		}
		return err
	})
	if text = secrets.Mask(r.settings.url) + ": " + text; r.stopped == nil {
		r.request.Wait(text)
	} else {
		r.setWarnings([]connector.Warning{
			{Text: text, Hint: "the query will continue when those transactions have ended"},
		})
	}
}

// createSlot creates the slot and queues its snapshot.
func (r *replicator) createSlot(ctx context.Context, skipsSnapshot bool) error {
	creating, cancel := context.WithTimeout(ctx, createTimeout)
	defer cancel()
	var created pglogrepl.CreateReplicationSlotResult
	finished := make(chan error, 1)
	go func() {
		var err error
		created, err = pglogrepl.CreateReplicationSlot(creating, r.conn, r.slot, "pgoutput",
			pglogrepl.CreateReplicationSlotOptions{Temporary: r.isTemporary, SnapshotAction: "EXPORT_SNAPSHOT"})
		finished <- err
	}()
	var err error
	select {
	case err = <-finished:
	case <-time.After(slowCreation):
		r.reportSlowCreation(ctx)
		err = <-finished
	}
	if err != nil && creating.Err() != nil && ctx.Err() == nil {
		return errkind.Unavailable.Errorf("cannot create a replication slot while a transaction that has been "+
			"writing for more than %v is still open", createTimeout)
	} else if err != nil {
		return err
	}
	it := item{table: r.tableName(), after: position{Slot: r.slot, Version: r.table.version}}
	if it.after.LSN, err = pglogrepl.ParseLSN(created.ConsistentPoint); err == nil && !skipsSnapshot {
		err = r.connector.inTransaction(ctx, r.settings, beginReading, func(tx *transaction) error {
			ranges, bytes, err := tx.rangesOf(ctx, r.table.table, r.request.Table.Options)
			it.snapshot, it.replaces = newSplits(it.table, created.SnapshotName, ranges, bytes), true
			return err
		})
	}
	if err != nil {
		return err
	}
	for i := range it.snapshot {
		it.snapshot[i].ReplacesTable = true
	}
	r.gap, r.isExported = "", !skipsSnapshot
	r.enqueue(it)
	return nil
}

func (r *replicator) tableName() string { return r.table.schema + "." + r.table.name }

func (r *replicator) enqueue(it item) {
	r.received = it.after
	r.queue.add(it)
}

// stream receives changes until the connection ends. It returns nil once the follower is drained.
func (r *replicator) stream(ctx context.Context) error {
	if r.isExported { // wait for the query to read the snapshot, because the next command on the connection ends it
		if err := r.queue.waitForCommit(ctx); err != nil {
			return err
		}
	}
	starting, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err := pglogrepl.StartReplication(starting, r.conn, r.slot, r.received.LSN, pglogrepl.StartReplicationOptions{
		PluginArgs: []string{"proto_version '1'", "publication_names " + quoteText(quoteName(r.table.publication))},
	})
	if err != nil && kindOf(err) != errkind.Unavailable && !errors.As(err, new(*pgconn.PgError)) {
		return errkind.Unavailable.Wrap(err) // pglogrepl formats some connection errors as text
	} else if err == nil {
		err = newReceiver(r).run(ctx)
	}
	if hasCode(err, slotUnusable) {
		return gapError{"the server has invalidated the replication slot"}
	}
	return err
}
