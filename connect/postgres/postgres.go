// Package postgres reads, follows and writes PostgreSQL tables with pgx. docs/POSTGRESQL.md
// describes the behavior that users see.
//
// Values are transferred in PostgreSQL's text format, with fixed session settings. That format
// exists for every type, and is the same in query results and in logical replication.
//
// # Reading
//
// The process that runs a query exports a snapshot, and divides each table into ranges of blocks.
// Each reader imports the snapshot and selects its range by ctid.
//
// # Following
//
// A follower creates a replication slot, and the slot's snapshot is read like any other snapshot.
// The follower then receives the later changes from the slot, and passes them to the readers inside
// the splits. Whenever the changes may be incomplete, for example because the slot was lost or the
// table was rewritten, it starts again with a new slot and snapshot. The query derives the
// difference from its own copy of the table.
//
// # Writing
//
// A sink writes with COPY in one transaction. For a stream, that transaction also updates the
// stream's row in the table rainsql_deliveries.
package postgres

import (
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/internal/idle"
)

// Driver is the driver for postgres:// URLs.
var Driver = connector.Driver{
	Schemes:       []string{"postgres", "postgresql"},
	Capabilities:  connector.Capabilities{Shared: true, Keyed: true},
	SourceOptions: []string{"query", "columns", "on_error", "parallel", "publication"},
	SinkOptions:   []string{"key", "delete", "mode", "on_error"},
	CodeOption:    "query",
	ExplainScan:   explainScan,
	New: func(access external.Access) connector.Connector {
		c := &postgresConnector{access: access}
		c.idle.Close = closeConnection
		return c
	},
}

type postgresConnector struct {
	access external.Access
	idle   idle.Pool[*pgconn.PgConn] // keyed by settings.database
}

var (
	_ connector.Snapshotter     = (*postgresConnector)(nil)
	_ connector.StreamDescriber = (*postgresConnector)(nil)
	_ connector.Followable      = (*postgresConnector)(nil)
	_ connector.ResourceOwner   = (*postgresConnector)(nil)
	_ connector.StreamWriter    = (*postgresConnector)(nil)
)

// Close closes the idle connections.
func (c *postgresConnector) Close() error {
	c.idle.Clear()
	return nil
}

// formatName is shown in plans in place of a file format.
const formatName = "postgres"
