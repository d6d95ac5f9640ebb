package namespace

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/rainsql/rainsql/internal/strictcbor"
)

// Kind identifies the type of an entry. The numeric values are part of the log format.
type Kind uint8

// Entry kinds.
const (
	Create     Kind = 1 // creates the file Name from Blocks; rejected if the file exists
	Replace    Kind = 2 // creates the file Name, or replaces its content with a new generation
	Append     Kind = 3 // appends Blocks to the file Name; creates the file unless File or Generation is set
	Rename     Kind = 4 // renames the file Name to the name in To; rejected if that name exists
	Remove     Kind = 5 // removes the file Name
	Commit     Kind = 6 // atomically applies the entries in List
	Merge      Kind = 7 // replaces a run of blocks with one block that has the same bytes
	LeaseOpen  Kind = 8 // opens the lease in Lease, with the expiry time in Until
	LeaseRenew Kind = 9 // sets the expiry time of the lease in Lease to the time in Until
	LeaseClose Kind = 10
	Tick       Kind = 11 // advances log time
)

// Limits for an entry.
const (
	MaxBlock = 64 << 20           // maximum block size in bytes
	MaxList  = strictcbor.MaxList // maximum number of entries in a Commit
	maxSize  = 1 << 60            // maximum file size in bytes
	maxTime  = 1 << 61            // maximum log time in µs
)

// An Entry is one atomic change to the namespace. Fields that do not apply to its kind are ignored.
// It is serializable, and must not be modified once proposed.
type Entry struct {
	Kind   Kind
	Time   int64    // the proposer's Unix time in µs; unchanged on a retry
	Client uint64   // with Seq, identifies retries; 0 if the request is never retried
	Seq    uint64   // counts from 1; must be less than Window plus the client's oldest outstanding Seq
	Lease  uint64   // lease under which the blocks were written; required if there are any
	Leases []uint64 // additional leases under which some blocks were written

	Name, To string

	// These fields are preconditions for Append, Replace, Rename, Remove and Merge. A value of 0
	// matches anything. On a Create, any nonzero value means that the proposer saw no file, so an
	// existing file is a conflict.
	File       uint64 // file ID
	Generation uint64
	Version    uint64

	Blocks []Block

	// These fields identify the run of blocks that a Merge replaces with its single block. Offset
	// is where the run starts, and Count is its number of blocks.
	Offset      int64
	First, Last BlockID
	Count       int

	Until int64 // lease expiry in log time, in µs

	List []Entry // the entries of a Commit; only Create, Replace, Append, Rename and Remove are allowed
}

// encodedEntry is the log representation of an entry.
type encodedEntry struct {
	Kind       Kind           `cbor:"1,keyasint"`
	Time       int64          `cbor:"2,keyasint,omitempty"`
	Client     uint64         `cbor:"3,keyasint,omitempty"`
	Seq        uint64         `cbor:"4,keyasint,omitempty"`
	Lease      uint64         `cbor:"5,keyasint,omitempty"`
	Name       string         `cbor:"6,keyasint,omitempty"`
	To         string         `cbor:"7,keyasint,omitempty"`
	File       uint64         `cbor:"8,keyasint,omitempty"`
	Generation uint64         `cbor:"9,keyasint,omitempty"`
	Version    uint64         `cbor:"10,keyasint,omitempty"`
	Blocks     []byte         `cbor:"11,keyasint,omitempty"`
	Offset     int64          `cbor:"12,keyasint,omitempty"`
	First      []byte         `cbor:"13,keyasint,omitempty"`
	Last       []byte         `cbor:"14,keyasint,omitempty"`
	Count      uint32         `cbor:"15,keyasint,omitempty"`
	Until      int64          `cbor:"16,keyasint,omitempty"`
	List       []encodedEntry `cbor:"17,keyasint,omitempty"`
	Leases     []uint64       `cbor:"18,keyasint,omitempty"`
}

// Encode encodes an entry for the log.
func Encode(e Entry) ([]byte, error) { return strictcbor.Enc.Marshal(encodeEntry(e)) }

// Decode decodes an entry from the log. It accepts only what Encode can produce, apart from field
// order, and its allocations are proportional to len(data).
func Decode(data []byte) (Entry, error) {
	var w encodedEntry
	if err := strictcbor.Dec.Unmarshal(data, &w); err != nil {
		return Entry{}, fmt.Errorf("%w: %w", ErrEntry, err)
	}
	return decodeEntry(w, true)
}

func encodeEntry(e Entry) encodedEntry {
	w := encodedEntry{
		Kind: e.Kind, Time: e.Time, Client: e.Client, Seq: e.Seq, Lease: e.Lease, Name: e.Name, To: e.To,
		File: e.File, Generation: e.Generation, Version: e.Version, Blocks: PackBlocks(e.Blocks), Until: e.Until,
		Leases: e.Leases,
	}
	if e.Kind == Merge {
		w.Offset, w.First, w.Last, w.Count = e.Offset, e.First[:], e.Last[:],
			uint32(min(max(e.Count, 0), math.MaxUint32))
	}
	for _, part := range e.List {
		w.List = append(w.List, encodeEntry(part))
	}
	return w
}

var errBlockList = errors.New("truncated block list")

func decodeEntry(w encodedEntry, top bool) (Entry, error) {
	e := Entry{
		Kind: w.Kind, Time: w.Time, Client: w.Client, Seq: w.Seq, Lease: w.Lease, Name: w.Name, To: w.To,
		File: w.File, Generation: w.Generation, Version: w.Version, Until: w.Until, Leases: w.Leases,
	}
	if w.Kind == Merge {
		if len(w.First) != len(e.First) || len(w.Last) != len(e.Last) {
			return Entry{}, &Refusal{Reason: ErrEntry, Detail: errBlockList.Error()}
		}
		e.Offset, e.First, e.Last, e.Count = w.Offset, BlockID(w.First), BlockID(w.Last), int(w.Count)
	}
	var err error
	if e.Blocks, err = UnpackBlocks(w.Blocks); err != nil {
		return Entry{}, err
	}
	if len(w.List) > 0 && (!top || w.Kind != Commit) {
		return Entry{}, &Refusal{Reason: ErrEntry, Detail: "only a top-level commit can contain a list of entries"}
	}
	for _, part := range w.List {
		p, err := decodeEntry(part, false)
		if err != nil {
			return Entry{}, err
		}
		e.List = append(e.List, p)
	}
	return e, nil
}

// packedBlock is the encoded size of a Block in the log and in snapshots.
const packedBlock = 16 + 4 + 4

// PackBlocks encodes a list of blocks, using 24 bytes for each.
func PackBlocks(blocks []Block) []byte {
	if len(blocks) == 0 {
		return nil
	}
	out := make([]byte, 0, len(blocks)*packedBlock)
	for _, b := range blocks {
		out = append(out, b.ID[:]...)
		out = binary.LittleEndian.AppendUint32(out, b.Length)
		out = binary.LittleEndian.AppendUint32(out, b.CRC)
	}
	return out
}

// UnpackBlocks decodes the output of PackBlocks.
func UnpackBlocks(data []byte) ([]Block, error) {
	if len(data)%packedBlock != 0 {
		return nil, &Refusal{Reason: ErrEntry, Detail: errBlockList.Error()}
	}
	if len(data) == 0 {
		return nil, nil
	}
	blocks := make([]Block, len(data)/packedBlock)
	for i := range blocks {
		d := data[i*packedBlock:]
		copy(blocks[i].ID[:], d)
		blocks[i].Length = binary.LittleEndian.Uint32(d[16:])
		blocks[i].CRC = binary.LittleEndian.Uint32(d[20:])
	}
	return blocks, nil
}
