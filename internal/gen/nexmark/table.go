package nexmark

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
)

// A Table describes a table of generated events in a query plan.
type Table struct {
	Events int64  `json:"events"` // total number of events of all kinds
	Rate   int64  `json:"rate"`   // events per second
	Seed   uint64 `json:"seed"`   // see New
	// Kind is one of the names in Kinds. If it is empty, the table has events of all kinds, in the
	// format that Lines writes.
	Kind string `json:"kind,omitempty"`
}

// Kinds holds the name of each Kind, indexed by its value.
var Kinds = []string{"person", "auction", "bid"}

// MaxEvents and MaxRate limit a table so that its timestamps fit in 64 bits.
const (
	MaxEvents = 1_000_000_000_000
	MaxRate   = 1_000_000_000
)

// Check returns an error if the table's parameters are invalid.
func (t Table) Check() error {
	switch {
	case t.Events < 0 || t.Events > MaxEvents:
		return fmt.Errorf("events = %d: must be from 0 to %d", t.Events, int64(MaxEvents))
	case t.Rate < 1 || t.Rate > MaxRate:
		return fmt.Errorf("rate = %d: must be from 1 to %d events per second", t.Rate, MaxRate)
	}
	if _, ok := t.kind(); !ok && t.Kind != "" {
		return fmt.Errorf("kind = '%s': must be one of %s", t.Kind, strings.Join(Kinds, ", "))
	}
	return nil
}

// String formats the table's parameters.
func (t Table) String() string {
	s := fmt.Sprintf("events=%d rate=%d seed=%d", t.Events, t.Rate, t.Seed)
	if t.Kind != "" {
		s += " kind=" + t.Kind
	}
	return s
}

func (t Table) kind() (Kind, bool) {
	for i, name := range Kinds {
		if t.Kind == name {
			return Kind(i), true
		}
	}
	return 0, false
}

// Rows returns the number of rows in the table.
func (t Table) Rows() int64 {
	if k, ok := t.kind(); ok {
		return Count(k, t.Events)
	}
	return t.Events
}

var schemas = [3]types.Schema{
	Person: {
		{Name: "id", Type: types.INT}, {Name: "name", Type: types.STRING}, {Name: "emailAddress", Type: types.STRING},
		{Name: "creditCard", Type: types.STRING},
		{Name: "city", Type: types.STRING}, {Name: "state", Type: types.STRING},
		{Name: "dateTime", Type: types.TIMESTAMP}, {Name: "extra", Type: types.STRING},
	},
	Auction: {
		{Name: "id", Type: types.INT}, {Name: "itemName", Type: types.STRING},
		{Name: "description", Type: types.STRING}, {Name: "initialBid", Type: types.INT},
		{Name: "reserve", Type: types.INT},
		{Name: "dateTime", Type: types.TIMESTAMP}, {Name: "expires", Type: types.TIMESTAMP},
		{Name: "seller", Type: types.INT}, {Name: "category", Type: types.INT}, {Name: "extra", Type: types.STRING},
	},
	Bid: {
		{Name: "auction", Type: types.INT}, {Name: "bidder", Type: types.INT}, {Name: "price", Type: types.INT},
		{Name: "channel", Type: types.STRING},
		{Name: "url", Type: types.STRING}, {Name: "dateTime", Type: types.TIMESTAMP},
		{Name: "extra", Type: types.STRING},
	},
}

// Schema returns the columns of the table.
func (t Table) Schema() types.Schema {
	if k, ok := t.kind(); ok {
		return schemas[k]
	}
	all := types.Schema{{Name: "event_type", Type: types.INT}}
	for i, name := range Kinds {
		all = append(all, types.Field{Name: name, Type: types.Type{Kind: types.Struct, Fields: schemas[i]}})
	}
	return all
}
