package postgres

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/secrets"
)

func slotName(resource string) string { return "rainsql_" + resource }

// slotStatus is the state of a replication slot.
type slotStatus struct {
	exists    bool
	isLost    bool          // the server has removed WAL that the slot needs
	confirmed pglogrepl.LSN // changes before this position can no longer be received
	walEnd    pglogrepl.LSN // the end of the server's flushed WAL; set even if the slot does not exist
	retained  int64         // bytes of WAL that the slot keeps
	// limit is the size at which the retained WAL deserves a warning: when it exceeds what the
	// server normally keeps, or half of what the slot may keep.
	limit int64
}

func (tx *transaction) readSlot(ctx context.Context, name string) (slotStatus, error) {
	const sql = `SELECT wal.lsn, slot_name, wal_status = 'lost', confirmed_flush_lsn, wal.lsn - restart_lsn,
			least(pg_size_bytes(current_setting('max_wal_size')),
				pg_size_bytes(nullif(current_setting('max_slot_wal_keep_size'), '-1')) / 2)
		FROM (SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END)
			wal(lsn)
		LEFT JOIN pg_replication_slots ON slot_name = $1`
	var end, found, isLost, confirmed, retained, limit string
	err := tx.queryValues(ctx, sql, []string{name}, &end, &found, &isLost, &confirmed, &retained, &limit)
	status := slotStatus{
		exists: found != "", isLost: isLost == "t", retained: parseNumber(retained), limit: parseNumber(limit),
	}
	status.walEnd, _ = pglogrepl.ParseLSN(end)
	status.confirmed, _ = pglogrepl.ParseLSN(confirmed) // NULL while the slot is being created
	return status, err
}

func (status slotStatus) warnings(s *settings, name string) []connector.Warning {
	if !status.exists || status.retained <= status.limit {
		return nil
	}
	return []connector.Warning{{
		Text: fmt.Sprintf("%s: replication slot %s keeps %s of write-ahead log, which can fill the database's disk",
			secrets.Mask(s.url), name, human.Bytes(status.retained)),
		Hint: "let the job catch up or drop it, and end any long transaction; set max_slot_wal_keep_size as a limit",
	}}
}

// disconnectSlot ends any connection that is using a slot. Such a connection is left over from a
// server that has lost the job, or that cannot be reached.
func (tx *transaction) disconnectSlot(ctx context.Context, name string) error {
	const sql = `SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = $1 AND active`
	const maxTries = 10
	for try := range maxTries {
		if row, err := tx.queryRow(ctx, sql, name); row == nil {
			return err
		}
		if err := backoff.Sleep(ctx, backoff.Exponential(try, 10*time.Millisecond, time.Second)); err != nil {
			return err
		}
	}
	return nil // using the slot fails with an error that names the connection
}

func (tx *transaction) dropSlot(ctx context.Context, name string) error {
	if err := tx.disconnectSlot(ctx, name); err != nil {
		return err
	}
	_, err := tx.queryRow(ctx, `SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
		WHERE slot_name = $1`, name)
	return err
}

// ReleaseResource implements connector.ResourceOwner.
func (c *postgresConnector) ReleaseResource(ctx context.Context, path, resource string) error {
	s, err := newSettings(path, c.access)
	if err != nil {
		return err
	}
	err = c.inTransaction(ctx, s, beginReading, func(tx *transaction) error {
		return tx.dropSlot(ctx, slotName(resource))
	})
	if hasCode(err, undefinedDatabase) { // its slots were dropped with it
		return nil
	}
	return err
}

// CheckResource implements connector.ResourceOwner.
func (c *postgresConnector) CheckResource(ctx context.Context, path, resource string) (list []connector.Warning) {
	s, err := newSettings(path, c.access)
	if err != nil {
		return nil
	}
	_ = c.inTransaction(ctx, s, beginReading, func(tx *transaction) error { // a database that is down writes no WAL
		status, err := tx.readSlot(ctx, slotName(resource))
		list = status.warnings(s, slotName(resource))
		return err
	})
	return list
}
