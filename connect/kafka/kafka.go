// Package kafka reads and writes Kafka topics with franz-go. docs/KAFKA.md describes the behavior
// that users see.
//
// # Reading
//
// A split is a range of offsets in one partition, below the last stable offset. Such a range always
// has the same committed messages, so any worker can read it, and a failed task can read it again.
// Readers therefore send fetch requests for their ranges rather than joining a consumer group.
// Package decode converts each message to a JSON object, from which package json builds the
// columns.
//
// # Writing
//
// A sink writes in a transaction. A stream's transaction also records the last delivered epoch in a
// compacted topic (deliveries.go). Each stream has one transactional ID, so a new producer fences
// the previous producer before it reads the recorded epoch.
package kafka

import (
	"sync"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/internal/idle"
	"github.com/rainsql/rainsql/connect/kafka/internal/decode"
)

// Driver is the driver for kafka:// URLs.
var Driver = connector.Driver{
	Schemes:      []string{"kafka"},
	Capabilities: connector.Capabilities{Shared: true, Keyed: true},
	SourceOptions: []string{
		"format", "columns", "on_error", "key", "delete", "delimiter", "start", "group", "registry", "on_data_loss",
	},
	SinkOptions: []string{"format", "key", "delete", "delimiter", "on_error"},
	Formats:     decode.Formats,
	New: func(access external.Access) connector.Connector {
		c := &kafkaConnector{access: access, registries: map[string]*decode.Registry{}}
		c.clients.Close = func(cl *client) { cl.Close() }
		c.producers.Close = func(p *producer) { p.Close() }
		return c
	},
}

type kafkaConnector struct {
	access    external.Access
	clients   idle.Pool[*client]   // keyed by settings.key
	producers idle.Pool[*producer] // keyed by producerKey

	mu         sync.Mutex
	registries map[string]*decode.Registry
}

var (
	_ connector.StreamDescriber = (*kafkaConnector)(nil)
	_ connector.Followable      = (*kafkaConnector)(nil)
	_ connector.StreamWriter    = (*kafkaConnector)(nil)
)

// Close closes the idle connections.
func (c *kafkaConnector) Close() error {
	c.clients.Clear()
	c.producers.Clear()
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.registries)
	return nil
}

// formatPrefix is prepended to the format name in the options of a plan. Without it, the planner
// would treat a topic as a JSON or CSV file.
const formatPrefix = "kafka "
