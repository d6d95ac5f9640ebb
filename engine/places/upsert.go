package places

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/connect/partition"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// An upsert rewrites each file of its table, on the condition that the file has not changed since
// the query read it. That is not enough for a partitioned table, because another writer can add a
// file that the query never read. The commit therefore also checks the list of files, while locking
// out other upserts.

// newUpsertSink starts writing a table whose existing rows the plan has merged with the new rows.
func newUpsertSink(p Place, path string, schema types.Schema, o connect.Options) (connect.Sink, error) {
	existing, err := p.Glob(partition.Pattern(path))
	if err != nil {
		return nil, err
	}
	// The plan read the table through a glob. Make sure that the glob cannot have matched the files
	// of another table.
	if connect.HasPattern(path) && strings.ContainsAny(path, "*?[") &&
		(len(o.PartitionBy) > 0 || len(existing) > 0 && !slices.Contains(existing, path) && !p.Exists(path)) {
		return nil, &connect.Error{
			File: path, Msg: "an upsert would read this path as a glob", Hint: "use a path without *, ? and [",
		}
	}
	u := upsert{path: path, schema: schema, options: o, existing: existing}
	if in, ok := p.(ExternalPlace); ok {
		in.upsert = true
		p = in
	}
	if len(o.PartitionBy) == 0 {
		return u.newFile(p, path)
	}
	switch in := p.(type) {
	case ExternalPlace:
		return newExternalUpsert(in, u)
	case StorePlace:
		return newStoreUpsert(in, u)
	case Local:
		return newLocalUpsert(in, u)
	}
	return nil, errkind.Internal.Errorf("internal: %s does not support upserts", path)
}

// An upsert describes the target of a query that has the key option.
type upsert struct {
	path     string // contains {column} for each partition column
	schema   types.Schema
	options  connect.Options
	existing []string // the table's existing files
}

func (u upsert) pattern() string { return partition.Pattern(u.path) }

// newFile starts writing one file of the table. A file that did not exist must still be absent at
// commit time.
func (u upsert) newFile(p Place, name string) (connect.Sink, error) {
	o := u.options
	if len(o.PartitionBy) > 0 {
		if err := p.CreateFolder(name); err != nil {
			return nil, err
		}
	}
	o.Key, o.PartitionBy = nil, nil
	if !slices.Contains(u.existing, name) {
		o.ReplacedVersion = new(uint64)
	}
	return newSink(p, name, u.schema, o)
}

// newPartitions returns a sink for all partitions. The beforeCommit callback is called only if at
// least one file is written.
func (u upsert) newPartitions(p Place, beforeCommit func() error) (connect.Sink, error) {
	s := &checkedSink{check: func() error { return nil }}
	var err error
	s.Sink, err = partition.New(u.path, u.options.PartitionBy, u.schema, u.existing,
		func(name string) (connect.Sink, error) {
			s.check = beforeCommit
			return u.newFile(p, name)
		})
	if err != nil {
		return nil, err
	}
	return s, nil
}

type checkedSink struct {
	connect.Sink
	check func() error
}

func (s *checkedSink) Commit() error {
	if err := s.check(); err != nil {
		return errors.Join(err, s.Abort())
	}
	return s.Sink.Commit()
}

func newLocalUpsert(p Local, u upsert) (connect.Sink, error) {
	dir, err := p.Resolve(partition.Folder(u.path))
	if err != nil {
		return nil, err
	}
	checkFiles := func() error {
		names, err := p.Glob(u.pattern())
		if err != nil {
			return err
		}
		for _, name := range names {
			path, err := p.Resolve(name)
			if err != nil {
				return err
			}
			if !slices.Contains(u.existing, name) || !p.Transaction.HasRead(path) {
				return local.OvertakenError(name)
			}
		}
		return nil
	}
	return u.newPartitions(p, func() error {
		p.session.lockTable = func(ctx context.Context) (unlock func(), err error) {
			if unlock, err = local.LockDirectory(ctx, dir); err != nil {
				return nil, err
			}
			if err := checkFiles(); err != nil {
				unlock()
				return nil, err
			}
			return unlock, nil
		}
		return nil
	})
}

// newStoreUpsert returns the sink for an upsert into the store. It needs no lock, because store
// commits are atomic and two upserts conflict on any file that both have read. A new table has no
// such file, so the first upserts into it use a guard file to detect conflicts.
func newStoreUpsert(p StorePlace, u upsert) (connect.Sink, error) {
	onServer := p.seen != nil && p.seen.closed
	checkFiles := func() error {
		names, err := p.Unversioned().Glob(u.pattern())
		for _, name := range names {
			if !slices.Contains(u.existing, name) || !onServer && !p.batch.hasRead(name) {
				return changedFileError(name, "created") // a server can forward this error to its client
			}
		}
		return err
	}
	return u.newPartitions(p, func() error {
		if err := checkFiles(); err != nil || len(u.existing) > 0 {
			return err
		}
		store, err := p.store.Open(p.ctx)
		if err != nil {
			return err
		}
		name := fmt.Sprintf(".rainsql-upsert-%.8x", sha256.Sum256([]byte(u.pattern())))
		guard, err := store.CreateGuard(p.ctx, name)
		if err != nil {
			return ExplainError(err, u.path)
		}
		for _, w := range guard {
			p.batch.add(w, u.path, false)
		}
		if err := checkFiles(); err != nil {
			_ = store.Remove(p.ctx, name) // another writer may have removed it already
			return err
		}
		return nil
	})
}
