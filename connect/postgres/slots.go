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
	// limit is the amount of retained WAL above which a warning is issued. It is the smaller of
	// what the server normally keeps and half of what the slot may keep.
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
	status.confirmed, _ = pglogrepl.ParseLSN(confirmed) // the value is NULL while the slot is being created
	return status, err
}

func (status slotStatus) warnings(s *settings, name string) []connector.Warning {
	if !status.exists || status.retained <= status.limit {
		return nil
	}
	return []connector.Warning{{
		Text: fmt.Sprintf("%s: replication slot %s is retaining %s of write-ahead log, "+
			"which can fill the database's disk",
			secrets.Mask(s.url), name, human.Bytes(status.retained)),
		Hint: "let the job catch up or drop it, and end any long-running transactions; " +
			"set max_slot_wal_keep_size to limit the retained WAL",
	}}
}

// disconnectSlot ends any connection that is using a slot. Such a connection belongs to a rainsql
// server that has lost the job or cannot be reached.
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
	return nil // give up; a later attempt to use the slot fails with an error that names the connection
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
	if hasCode(err, undefinedDatabase) { // the database's slots were dropped along with the database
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
	// ignore errors, because a database that is down writes no WAL
	_ = c.inTransaction(ctx, s, beginReading, func(tx *transaction) error {
		status, err := tx.readSlot(ctx, slotName(resource))
		list = status.warnings(s, slotName(resource))
		return err
	})
	return list
}
