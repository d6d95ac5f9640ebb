// Package dedup records the results of recent requests, so that a retried request is applied only
// once. It is part of a deterministic state machine, so it uses log time instead of a clock.
package dedup

import (
	"encoding/binary"
	"errors"
	"iter"
	"math"
	"slices"

	"github.com/rainsql/rainsql/internal/persistent"
)

// Retention is how long the result of a request is kept, in µs of log time.
const Retention = 10 * 60 * 1e6

// Window is the number of results kept per client, for the highest sequence numbers. The difference
// between a client's newest sequence number and its oldest outstanding one must be less than
// Window. Otherwise the oldest request would be rejected as stale, or forgotten as soon as it is
// applied.
const Window = 64

// A Table holds the recorded results. It is immutable and safe for concurrent reads, and each
// change returns a new Table. The zero value is an empty table.
type Table struct {
	clients persistent.Map[*client]
	sweep   int64 // log time of the next scan for expired clients
}

// A client holds the results of one client's requests.
type client struct {
	last    int64 // log time of the client's last request
	floor   uint64
	results []result // sorted by seq
}

type result struct {
	seq  uint64
	code uint8
}

// RequestState is the status of a request according to a Table.
type RequestState int

// Request states.
const (
	Fresh RequestState = iota // never applied
	Done                      // already applied; Lookup also returns its result code
	Stale                     // too old to determine whether it was applied
)

// Lookup returns the result of a request if it was already applied. A retry keeps the request's
// original timestamp. A result is kept for Retention after the request was applied, which is never
// earlier than that timestamp. So if a request's timestamp is within the retention period and no
// result is recorded, the request was never applied.
func (t Table) Lookup(id, seq uint64, at, now int64) (code uint8, v RequestState) {
	if at < now-Retention || seq == 0 {
		return 0, Stale
	}
	c, ok := t.get(id)
	if !ok {
		return 0, Fresh
	}
	i, found := slices.BinarySearchFunc(c.results, seq, func(r result, seq uint64) int {
		switch {
		case r.seq < seq:
			return -1
		case r.seq > seq:
			return 1
		}
		return 0
	})
	switch {
	case found:
		return c.results[i].code, Done
	case seq <= c.floor:
		return 0, Stale
	}
	return 0, Fresh
}

// Record stores the result of a request, and drops the client's oldest result if the client has
// more than Window results.
func (t Table) Record(id, seq uint64, now int64, code uint8) Table {
	c := &client{last: now}
	if old, ok := t.get(id); ok {
		c.floor = old.floor
		c.results = old.results
	}
	at := len(c.results)
	for at > 0 && c.results[at-1].seq > seq {
		at--
	}
	c.results = slices.Insert(slices.Clone(c.results), at, result{seq: seq, code: code})
	if len(c.results) > Window {
		c.floor = c.results[0].seq
		c.results = c.results[1:]
	}
	t.clients = t.clients.With(key(id), c)
	return t
}

// Expire drops the results that are older than Retention.
func (t Table) Expire(now int64) Table {
	if now < t.sweep || t.Len() == 0 {
		return t
	}
	txn := t.clients.Edit()
	for k, c := range t.clients.All() {
		if c.last < now-Retention {
			txn.Delete(k)
		}
	}
	return Table{clients: txn.Map(), sweep: now + Retention/4}
}

// Len returns the number of clients.
func (t Table) Len() int {
	return t.clients.Len()
}

// NextSweep returns the log time of the next scan for expired results. It is part of the table's
// state.
func (t Table) NextSweep() int64 { return t.sweep }

// ClientItem is one client in a snapshot.
type ClientItem struct {
	_     struct{} `cbor:",toarray"`
	ID    uint64
	Last  int64
	Floor uint64
	Seqs  []uint64
	Codes []byte
}

// Clients yields the clients in order of ID.
func (t Table) Clients() iter.Seq[ClientItem] {
	return func(yield func(ClientItem) bool) {
		for k, c := range t.clients.All() {
			item := ClientItem{ID: binary.BigEndian.Uint64(k), Last: c.last, Floor: c.floor}
			for _, r := range c.results {
				item.Seqs = append(item.Seqs, r.seq)
				item.Codes = append(item.Codes, r.code)
			}
			if !yield(item) {
				return
			}
		}
	}
}

// RestoreTable builds a table from the given number of items, which it reads by calling next(). All
// codes must be less than maxCode.
func RestoreTable(lastSweep int64, count int, maxCode uint8, next func(*ClientItem) error) (Table, error) {
	if lastSweep > math.MaxInt64-Retention {
		return Table{}, errors.New("the cleanup timestamp is out of range")
	}
	txn := Table{}.clients.Edit()
	for range count {
		var item ClientItem
		if err := next(&item); err != nil {
			return Table{}, err
		}
		c := &client{last: item.Last, floor: item.Floor}
		if len(item.Seqs) != len(item.Codes) || len(item.Seqs) > Window {
			return Table{}, errors.New("a client has an invalid number of results")
		}
		for i, seq := range item.Seqs {
			if item.Codes[i] >= maxCode || i > 0 && seq <= item.Seqs[i-1] {
				return Table{}, errors.New("a client's results are out of order")
			}
			c.results = append(c.results, result{seq: seq, code: item.Codes[i]})
		}
		txn.Set(key(item.ID), c)
	}
	return Table{clients: txn.Map(), sweep: lastSweep}, nil
}

func (t Table) get(id uint64) (*client, bool) { return t.clients.Get(key(id)) }

// key encodes n so that keys sort in numeric order.
func key(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }
