package state

import (
	"fmt"

	"github.com/rainsql/rainsql/internal/strictcbor"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Kind is the type of an entry. The values are part of the log format.
type Kind uint8

// Entry kinds.
const (
	Found       Kind = 1 // assigns a new cluster its ID
	Join        Kind = 2 // adds a pending node, or updates its incarnation and addresses
	Ready       Kind = 3 // moves a node from pending to active
	Leave       Kind = 4 // moves a node from pending or active to leaving, or from down to evicted
	MarkDown    Kind = 5 // marks a pending, active or leaving node as down
	MarkUp      Kind = 6 // restores the previous status of a down node in the same incarnation
	Evict       Kind = 7 // evicts a node that is leaving or down
	Set         Kind = 8 // changes a setting; an empty value removes it
	TokenAdd    Kind = 9
	TokenRemove Kind = 10
	Files       Kind = 11 // changes the namespace
	Batch       Kind = 12 // several Files entries that succeed or fail independently
	Drained     Kind = 13 // records that a leaving node has handed off all its blocks
	Tick        Kind = 14 // advances log time, which expires leases
	JobSubmit   Kind = 15 // creates a job, or moves it to another gateway
	JobAttempt  Kind = 16 // starts a queued job in the given slots
	JobFail     Kind = 17 // an attempt failed for a reason outside the query; requeues or fails the job
	JobEnd      Kind = 18 // ends a job as done, failed or canceled
	JobCommit   Kind = 19 // commits the attempt's files and marks the job as done

	// The following entries are for continuous jobs. Each has a field that older servers do not
	// know, so that those servers stop instead of letting their state diverge.
	StreamCreate Kind = 20
	StreamWant   Kind = 21 // runs, pauses or drains a job
	StreamDrop   Kind = 22 // removes a job and its files
	StreamDrive  Kind = 23 // assigns a job to a driver
	StreamFail   Kind = 24 // the driver failed; the job is retried after a backoff
	StreamEnd    Kind = 25 // the driver has drained the job; removes it and its files

	StreamReplace Kind = 26 // replaces a job's query, parameters and settings

	Room Kind = 27 // reports whether a node's disk is full; has a field that older servers do not know
	Zone Kind = 28 // sets a node's zone; has a field that older servers do not know

	// StreamAdmit is a conditional StreamReplace. If it names no job, it is a conditional
	// StreamCreate instead. It is rejected if another job has changed since the proposer checked
	// the jobs' files for conflicts. Like the kinds above, it has a field that older servers do not
	// know.
	StreamAdmit Kind = 29

	// Latest is the highest kind that this version can decode. A server must stop at an unknown
	// kind, or its state would diverge. Every new kind therefore uses a new field, and is proposed
	// only after all servers have reported that they support it.
	Latest = StreamAdmit
)

// changesContinuousJob reports whether entries of this kind modify an existing continuous job.
func (k Kind) changesContinuousJob() bool { return k >= StreamWant && k <= StreamReplace }

var errNoStream = fmt.Errorf("%w: missing continuous job ID", ErrEntry)

// An Entry is one atomic change. Fields that do not apply to its kind are ignored. An entry is
// plain data, and must not be modified after it is proposed.
type Entry struct {
	Kind   Kind
	Time   int64  // proposer's clock in Unix microseconds; unchanged on retries
	Client uint64 // identifies retries, together with Seq; 0 if the entry is never retried
	Seq    uint64 // sequence number, from 1; must be within dedup.Window of the client's oldest pending request

	Cluster     ID     // for Found, the new cluster ID; for Join, the node's previous cluster, if any
	Node        ID     // for Join through Evict, the node; for Files, the server that opens a lease, if any
	Incarnation uint64 // incarnation of the node in the Node field; used by Join, Ready, MarkDown, MarkUp and Files
	Name        string // name of the node, setting or token, or the job's user
	Addr        string // used by Join
	Gossip      string
	HTTP        string

	Value string   // setting value, token role, query text, or reason why a job or attempt ended
	Hash  [32]byte // hash of the token's secret

	Files namespace.Entry // its Time, Client and Seq fields override the outer entry's fields, except in a JobCommit
	Held  BlockHolders    // holders of the blocks; in a batch, also the default node list for the batch's entries
	Batch []Entry         // entries of kind Files

	Key ID     // for JobSubmit, the job's key; for an epoch's JobCommit, the next epoch's key, if any
	Job uint64 // job ID, for kinds JobAttempt through JobCommit
	// For JobFail through JobCommit, Attempt identifies the attempt; in a JobEnd, 0 matches any
	// attempt. For StreamDrive, it is the expected ContinuousJob.Changed. For StreamFail and
	// StreamEnd, it is ContinuousJob.Term.
	Attempt uint64
	// The meaning of Servers depends on the kind. For JobSubmit, it is the gateway. For JobEnd, it
	// is the only gateway that may end the job. For JobAttempt, it lists the slots, and for
	// JobFail, the servers that caused the failure.
	Servers []Holder
	Width   int   // used by JobSubmit
	Rows    int64 // used by JobEnd and JobCommit
	Outcome JobStatus
	Slots   int    // for Join, the node's number of slots
	Full    bool   // for Room, whether the disk is full
	Zone    string // for Zone, the node's zone, or "" for none

	// Stream is the ID of a continuous job. It is used by StreamWant through StreamReplace, and by
	// the JobSubmit of an epoch.
	Stream uint64
	Wanted WantedJobState    // used by StreamWant
	Spec   ContinuousJobSpec // used by StreamCreate (with Key), StreamReplace and StreamAdmit
	Since  uint64            // for StreamAdmit, the index of the state that was checked for conflicts
}

// version is the first byte of every entry.
const version = 1

type encodedEntry struct {
	Kind        Kind           `cbor:"1,keyasint"`
	Time        int64          `cbor:"2,keyasint,omitempty"`
	Client      uint64         `cbor:"3,keyasint,omitempty"`
	Seq         uint64         `cbor:"4,keyasint,omitempty"`
	Cluster     []byte         `cbor:"5,keyasint,omitempty"`
	Node        []byte         `cbor:"6,keyasint,omitempty"`
	Incarnation uint64         `cbor:"7,keyasint,omitempty"`
	Name        string         `cbor:"8,keyasint,omitempty"`
	Addr        string         `cbor:"9,keyasint,omitempty"`
	Gossip      string         `cbor:"10,keyasint,omitempty"`
	HTTP        string         `cbor:"11,keyasint,omitempty"`
	Value       string         `cbor:"12,keyasint,omitempty"`
	Hash        []byte         `cbor:"13,keyasint,omitempty"`
	Files       []byte         `cbor:"14,keyasint,omitempty"`
	Holders     []byte         `cbor:"15,keyasint,omitempty"`
	Held        []byte         `cbor:"16,keyasint,omitempty"`
	Batch       []encodedEntry `cbor:"17,keyasint,omitempty"`

	Key     []byte    `cbor:"18,keyasint,omitempty"`
	Job     uint64    `cbor:"19,keyasint,omitempty"`
	Attempt uint64    `cbor:"20,keyasint,omitempty"`
	Servers []byte    `cbor:"21,keyasint,omitempty"`
	Width   int       `cbor:"22,keyasint,omitempty"`
	Rows    int64     `cbor:"23,keyasint,omitempty"`
	Outcome JobStatus `cbor:"24,keyasint,omitempty"`
	Slots   int       `cbor:"25,keyasint,omitempty"`

	Stream  uint64         `cbor:"26,keyasint,omitempty"`
	Wanted  WantedJobState `cbor:"27,keyasint,omitempty"`
	Spec    []byte         `cbor:"28,keyasint,omitempty"`
	NewSpec []byte         `cbor:"29,keyasint,omitempty"` // Entry.Spec for StreamReplace

	Room uint8    `cbor:"30,keyasint,omitempty"` // roomLeft or roomNone
	Zone []string `cbor:"31,keyasint,omitempty"` // a one-element slice, so that an empty zone is still encoded

	Since uint64 `cbor:"32,keyasint,omitempty"`
}

// These are the values of the Room field. Both are nonzero, so that the field is always encoded in
// a Room entry.
const (
	roomLeft = 1
	roomNone = 2
)

var (
	errRoom  = fmt.Errorf("%w: missing or unexpected disk space field", ErrEntry)
	errAdmit = fmt.Errorf("%w: missing or unexpected conflict check index", ErrEntry)
	errZone  = fmt.Errorf("%w: missing or unexpected zone field", ErrEntry)
)

// Encode encodes an entry for the log.
func Encode(e Entry) ([]byte, error) {
	w, err := encodeEntry(e)
	if err != nil {
		return nil, err
	}
	body, err := strictcbor.Enc.Marshal(w)
	return append([]byte{version}, body...), err
}

func encodeEntry(e Entry) (encodedEntry, error) {
	w := encodedEntry{
		Kind: e.Kind, Time: e.Time, Client: e.Client, Seq: e.Seq, Incarnation: e.Incarnation,
		Name: e.Name, Addr: e.Addr, Gossip: e.Gossip, HTTP: e.HTTP, Value: e.Value,
		Job: e.Job, Attempt: e.Attempt, Width: e.Width, Rows: e.Rows, Outcome: e.Outcome, Slots: e.Slots,
		Stream: e.Stream, Wanted: e.Wanted,
	}
	if !e.Key.IsZero() {
		w.Key = e.Key[:]
	}
	w.Servers = encodeHolders(e.Servers...)
	if !e.Cluster.IsZero() {
		w.Cluster = e.Cluster[:]
	}
	if !e.Node.IsZero() {
		w.Node = e.Node[:]
	}
	if e.Kind.changesContinuousJob() && e.Stream == 0 {
		return encodedEntry{}, errNoStream
	}
	if e.Kind == StreamAdmit && e.Since == 0 {
		return encodedEntry{}, errAdmit
	}
	switch e.Kind {
	case Room:
		w.Room = roomLeft
		if e.Full {
			w.Room = roomNone
		}
	case Zone:
		w.Zone = []string{e.Zone}
	case TokenAdd:
		w.Hash = e.Hash[:]
	case Files, JobCommit:
		var err error
		if w.Files, err = namespace.Encode(e.Files); err != nil {
			return encodedEntry{}, err
		}
		w.Holders, w.Held = e.Held.encode()
	case StreamCreate, StreamAdmit:
		var err error
		if w.Spec, err = encodeSpec(e.Spec); err != nil {
			return encodedEntry{}, err
		}
		if e.Kind == StreamAdmit {
			w.Since = e.Since
		}
	case StreamReplace:
		var err error
		if w.NewSpec, err = encodeSpec(e.Spec); err != nil {
			return encodedEntry{}, err
		}
	case Batch:
		w.Holders, _ = e.Held.encode()
		for _, part := range e.Batch {
			p, err := encodeEntry(part)
			if err != nil {
				return encodedEntry{}, err
			}
			w.Batch = append(w.Batch, p)
		}
	}
	return w, nil
}

// Decode decodes an entry from the log. It accepts only what Encode can produce, except for the
// order of fields. Its allocations are proportional to len(data).
func Decode(data []byte) (Entry, error) {
	if len(data) == 0 || data[0] != version {
		return Entry{}, fmt.Errorf("%w: the format version is not %d, so a newer version of rainsql wrote it",
			ErrEntry, version)
	}
	var w encodedEntry
	if err := strictcbor.Dec.Unmarshal(data[1:], &w); err != nil {
		return Entry{}, fmt.Errorf("%w: %w", ErrEntry, err)
	}
	return decodeEntry(w, nil)
}

// decodeEntry converts an encoded entry. The holders argument is the node list of the enclosing
// batch, if any.
func decodeEntry(w encodedEntry, holders []byte) (Entry, error) {
	e := Entry{
		Kind: w.Kind, Time: w.Time, Client: w.Client, Seq: w.Seq, Incarnation: w.Incarnation,
		Name: w.Name, Addr: w.Addr, Gossip: w.Gossip, HTTP: w.HTTP, Value: w.Value,
		Job: w.Job, Attempt: w.Attempt, Width: w.Width, Rows: w.Rows, Outcome: w.Outcome, Slots: w.Slots,
		Stream: w.Stream, Wanted: w.Wanted,
	}
	for _, part := range []struct{ to, from []byte }{
		{e.Cluster[:], w.Cluster}, {e.Node[:], w.Node}, {e.Hash[:], w.Hash}, {e.Key[:], w.Key},
	} {
		if len(part.from) != 0 && copy(part.to, part.from) != len(part.from) {
			return Entry{}, fmt.Errorf("%w: an ID is too long", ErrEntry)
		}
	}
	servers, err := decodeHolders(w.Servers, nil)
	if err != nil {
		return Entry{}, err
	}
	e.Servers = servers.Nodes
	if w.Kind == Files || w.Kind == JobCommit {
		if e.Files, err = namespace.Decode(w.Files); err == nil {
			if len(w.Holders) > 0 {
				holders = w.Holders
			}
			e.Held, err = decodeHolders(holders, w.Held)
		}
	}
	switch w.Kind {
	case StreamCreate, StreamAdmit:
		if e.Spec, err = decodeSpec(w.Spec); err != nil {
			return Entry{}, err
		}
	case StreamReplace:
		if e.Spec, err = decodeSpec(w.NewSpec); err != nil {
			return Entry{}, err
		}
	}
	if w.Kind.changesContinuousJob() && w.Stream == 0 {
		return Entry{}, errNoStream
	}
	if (w.Kind == StreamAdmit) != (w.Since != 0) {
		return Entry{}, errAdmit
	}
	e.Since = w.Since
	if (w.Kind == Room) != (w.Room == roomLeft || w.Room == roomNone) || w.Room > roomNone {
		return Entry{}, errRoom
	}
	e.Full = w.Room == roomNone
	if (w.Kind == Zone) != (len(w.Zone) == 1) || len(w.Zone) > 1 {
		return Entry{}, errZone
	}
	if w.Kind == Zone {
		e.Zone = w.Zone[0]
	}
	if len(w.Batch) > 0 && w.Kind != Batch {
		return Entry{}, fmt.Errorf("%w: only a batch may contain other entries", ErrEntry)
	}
	for _, p := range w.Batch {
		if p.Kind != Files {
			return Entry{}, fmt.Errorf("%w: a batch may contain only namespace entries", ErrEntry)
		}
		part, err := decodeEntry(p, w.Holders)
		if err != nil {
			return Entry{}, err
		}
		e.Batch = append(e.Batch, part)
	}
	if w.Kind == Batch && err == nil {
		e.Held, err = decodeHolders(w.Holders, nil)
	}
	return e, err
}
