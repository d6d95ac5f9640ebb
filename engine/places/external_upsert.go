package places

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/secrets"
)

// An externalUpsert is the sink of a partitioned upsert into an object store, which can replace
// only one object at a time. It orders the writes so that every key is present in some object at
// all times:
//
//  1. Objects that lose no keys.
//  2. Interim versions of objects that both gain and lose keys.
//  3. Final versions of objects that lose keys.
//
// An interim version contains both the old rows and the gained rows. It is needed because there may
// be no safe order for the final versions, for example when two rows swap partitions.
//
// After a failure, a moved key can be in two objects. Running the same upsert again replaces both
// rows.
type externalUpsert struct {
	*partition.Sink
	upsert
	place   ExternalPlace
	old     *oldRows // nil if at most one object has rows; that object is then simply written last
	keys    []int    // positions of the key columns in the schema
	objects []*upsertedObject
}

func newExternalUpsert(p ExternalPlace, u upsert) (connect.Sink, error) {
	s := &externalUpsert{upsert: u, place: p}
	for _, name := range u.options.Key {
		i, ok, _ := u.schema.Index(name)
		if !ok {
			return nil, errkind.Internal.Errorf("internal: key column %q is not written to %s",
				name, secrets.Mask(u.path))
		}
		s.keys = append(s.keys, i)
	}
	if len(u.existing) > 1 && p.upserted != nil {
		s.old = newOldRows(p, *p.upserted, u)
	}
	var err error
	if s.Sink, err = partition.New(u.path, u.options.PartitionBy, u.schema, u.existing, s.newObject); err != nil {
		return nil, errors.Join(err, s.old.close())
	}
	if err := s.old.close(); err != nil {
		return nil, errors.Join(err, s.Abort())
	}
	return s, nil
}

// upsertedObject is the sink of one partition. It tracks which keys the partition gains and loses.
type upsertedObject struct {
	connect.Sink
	table   *externalUpsert
	address string
	// sorted key hashes; a collision can make the write order unsafe, but cannot cause a wrong
	// result
	oldKeys []uint64
	kept    []bool       // for each entry in oldKeys, whether the final version still contains that key
	gained  connect.Sink // the interim version; nil until the object gains a key

	final, interim externalTransaction // each of these receives one prepared version of the object
}

func (s *externalUpsert) newObject(address string) (_ connect.Sink, err error) {
	o := &upsertedObject{table: s, address: address}
	if slices.Contains(s.existing, address) {
		err = s.old.read(address, s.keys, func(keys []arrow.Array, rows int) error {
			o.oldKeys = append(o.oldKeys, hashKeys(keys, rows)...)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(o.oldKeys)
	o.oldKeys = slices.Compact(o.oldKeys)
	o.kept = make([]bool, len(o.oldKeys))
	if o.Sink, err = o.newVersion(&o.final); err != nil {
		return nil, err
	}
	s.objects = append(s.objects, o)
	return o, nil
}

func (o *upsertedObject) newVersion(into *externalTransaction) (connect.Sink, error) {
	p := o.table.place
	p.batch = into
	return o.table.newFile(p, o.address)
}

func hashKeys(keys []arrow.Array, rows int) []uint64 {
	hashes := make([]uint64, rows)
	for i, key := range keys {
		vec.Hash(key, hashes, i > 0)
	}
	return hashes
}

// Write implements connect.Sink.
func (o *upsertedObject) Write(cols []arrow.Array, rows int) error {
	if err := o.Sink.Write(cols, rows); err != nil || len(o.oldKeys) == 0 {
		return err
	}
	var keys []arrow.Array
	for _, i := range o.table.keys {
		keys = append(keys, cols[i])
	}
	var gained []int32
	for row, hash := range hashKeys(keys, rows) {
		if i, found := slices.BinarySearch(o.oldKeys, hash); found {
			o.kept[i] = true
		} else {
			gained = append(gained, int32(row))
		}
	}
	if len(gained) == 0 {
		return nil
	}
	return o.writeGained(cols, gained)
}

func (o *upsertedObject) writeGained(cols []arrow.Array, rows []int32) (err error) {
	if o.gained == nil {
		if o.gained, err = o.newVersion(&o.interim); err != nil {
			return err
		}
	}
	var selected []arrow.Array
	defer func() { vec.ReleaseAll(selected) }()
	for _, col := range cols {
		part, err := vec.Take(memory.DefaultAllocator, col, rows)
		if err != nil {
			return err
		}
		selected = append(selected, part)
	}
	return o.gained.Write(selected, len(rows))
}

func (o *upsertedObject) mayLoseKeys() bool {
	if o.table.old == nil {
		return slices.Contains(o.table.existing, o.address)
	}
	return slices.Contains(o.kept, false)
}

// Abort implements connect.Sink.
func (o *upsertedObject) Abort() error {
	return errors.Join(o.Sink.Abort(), o.final.abort(), o.abortInterim())
}

func (o *upsertedObject) abortInterim() error {
	if o.gained == nil {
		return nil
	}
	return errors.Join(o.gained.Abort(), o.interim.abort())
}

// prepareInterim finishes the interim version and marks the final version as its replacement.
func (o *upsertedObject) prepareInterim() error {
	all := make([]int, len(o.table.schema))
	for i := range all {
		all[i] = i
	}
	if err := o.table.old.read(o.address, all, o.gained.Write); err != nil {
		return err
	}
	if err := o.gained.Commit(); err != nil {
		return err
	}
	o.final.files[0].replaces = o.interim.files[0].Output
	return nil
}

// Commit implements connect.Sink. The objects are published with the query's other files.
func (s *externalUpsert) Commit() error {
	writes, err := s.orderWrites()
	if err = errors.Join(err, s.old.close()); err != nil {
		return errors.Join(err, s.Abort())
	}
	for _, o := range s.objects {
		o.final.files, o.interim.files, o.gained = nil, nil, nil // the files are now owned by the query's transaction
	}
	if len(writes) > 0 {
		s.place.batch.addUpsert(s, writes)
	}
	return nil
}

func (s *externalUpsert) orderWrites() ([]externalTarget, error) {
	if err := s.Sink.Commit(); err != nil {
		return nil, err
	}
	var writes, last []externalTarget
	var both []*upsertedObject
	for _, o := range s.objects {
		switch {
		case !o.mayLoseKeys():
			if err := o.abortInterim(); err != nil {
				return nil, err
			}
			writes = append(writes, o.final.files...)
		case o.gained == nil:
			last = append(last, o.final.files...)
		default:
			both = append(both, o)
		}
	}
	// The object that gains its keys last needs no interim version, so put the largest object last.
	slices.SortStableFunc(both, func(a, b *upsertedObject) int { return len(a.oldKeys) - len(b.oldKeys) })
	for i, o := range both {
		if i == len(both)-1 {
			return slices.Concat(writes, o.final.files, last), o.abortInterim()
		}
		if err := o.prepareInterim(); err != nil {
			return nil, err
		}
		writes, last = append(writes, o.interim.files...), append(last, o.final.files...)
	}
	return append(writes, last...), nil
}

// Abort implements connect.Sink.
func (s *externalUpsert) Abort() error { return errors.Join(s.Sink.Abort(), s.old.close()) }

// lock locks out other upserts and checks that the table has not changed since the query read it.
// The returned context is canceled if the lock is lost.
func (s *externalUpsert) lock() (held context.Context, unlock func(), err error) {
	p := s.place
	err = errors.ErrUnsupported
	if locker, ok := p.client.(external.DirectoryLocker); ok {
		held, unlock, err = locker.LockDirectory(p.ctx, partition.Folder(s.path))
	}
	if errors.Is(err, errors.ErrUnsupported) {
		held, unlock = p.ctx, func() {}
	} else if err != nil {
		return nil, nil, err
	}
	now, err := listDataFiles(held, p.client, s.pattern())
	changed := len(now) != len(s.existing) || slices.ContainsFunc(now, func(f external.FileInfo) bool {
		version, opened := p.seen.openedVersion(f.Address)
		return !opened || version != f.Version || !slices.Contains(s.existing, f.Address)
	})
	if err == nil && changed {
		err = local.OvertakenError(secrets.Mask(s.path))
	}
	if err != nil {
		unlock()
		return nil, nil, err
	}
	return held, unlock, nil
}

// incompleteError describes the state of the table after a failed write. It does not wrap the
// cause, because the query must not be retried automatically. The query's input may depend on
// objects that it has already replaced.
func (s *externalUpsert) incompleteError(cause error, written []string) error {
	return fmt.Errorf("%s: the upsert into %s is incomplete. No rows were lost, but rows that moved between "+
		"partitions may be duplicated. Run the same statement again to complete it, "+
		"unless the statement reads that table. Already written: %s",
		cause, secrets.Mask(s.path), strings.Join(written, ", "))
}
