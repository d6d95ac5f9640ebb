// Package sqldriver registers the database/sql driver "rainsql", which runs the engine in the
// calling process. To query a server or a cluster, use a PostgreSQL driver instead.
//
// The data source name is the directory of the file store, optionally followed by settings:
//
//	db, err := sql.Open("rainsql", "data?memory_limit=1GB&timezone=Europe/Paris")
//
// Without a directory, queries can read and write files, but not tables. Only one process can use
// a store at a time, so share one [sql.DB] and close it when you are done.
//
// Placeholders are ?, $1 or $name; pass the last with [sql.Named]. In addition to the standard
// argument types, the driver accepts uint64 and [time.Duration]. A DECIMAL or an INTERVAL is
// returned as a string, and a LIST or a STRUCT as JSON text.
//
// Each statement is atomic and takes effect immediately. A transaction provides no isolation, and
// Rollback returns [ErrNotUndone] if the transaction has changed anything.
package sqldriver

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"net/url"
	"strings"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

func init() { sql.Register("rainsql", Driver{}) }

// Driver is the driver that the package registers.
type Driver struct{}

// Open implements [driver.Driver]. The connection has an engine of its own. Package sql calls
// OpenConnector instead.
func (Driver) Open(name string) (driver.Conn, error) {
	c, err := parseName(name)
	if err != nil {
		return nil, err
	}
	return &conn{engine: c.engine, state: c.newState(), ownsEngine: true}, nil
}

// OpenConnector implements [driver.DriverContext].
func (Driver) OpenConnector(name string) (driver.Connector, error) {
	c, err := parseName(name)
	if err != nil {
		return nil, err
	}
	return c, nil
}

func parseName(name string) (*Connector, error) {
	dir, query, _ := strings.Cut(name, "?")
	values, err := url.ParseQuery(query)
	if err != nil {
		return nil, fmt.Errorf("invalid data source name: %w", err)
	}
	settings := map[string]string{}
	for setting, list := range values {
		settings[setting] = list[len(list)-1]
		if _, err := (engine.SessionState{}).WithSetting(setting, settings[setting]); err != nil {
			return nil, fmt.Errorf("invalid data source name: %w", err)
		}
	}
	c := NewConnector(engine.Config{Store: sdfs.Config{Dir: dir}})
	c.settings = settings
	return c, nil
}

// A Connector opens connections to one engine. Pass it to [sql.OpenDB].
type Connector struct {
	engine   *engine.Engine
	settings map[string]string // validated by parseName
}

// NewConnector returns a connector to a new engine. Closing the [sql.DB] closes the engine.
func NewConnector(config engine.Config) *Connector { return &Connector{engine: engine.New(config)} }

// Connect implements [driver.Connector].
func (c *Connector) Connect(context.Context) (driver.Conn, error) {
	return &conn{engine: c.engine, state: c.newState()}, nil
}

func (c *Connector) newState() engine.SessionState {
	state := engine.NewSessionState()
	for name, value := range c.settings {
		state, _ = state.WithSetting(name, value)
	}
	return state
}

// Driver implements [driver.Connector].
func (*Connector) Driver() driver.Driver { return Driver{} }

// Close closes the engine and its file store.
func (c *Connector) Close() error { return c.engine.Close() }
