package places

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/internal/secrets"
)

// An externalTransaction collects the remote files that one query writes. They cannot be published
// atomically, but all of them are fully written before the first becomes visible. It is safe for
// concurrent use.
type externalTransaction struct {
	mu    sync.Mutex
	files []externalTarget

	upsert       *externalUpsert // the query's partitioned upsert, or nil
	upsertWrites int             // number of leading files that belong to the upsert
}

func (b *externalTransaction) addUpsert(u *externalUpsert, writes []externalTarget) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.upsert, b.upsertWrites, b.files = u, len(writes), append(writes, b.files...)
}

// commit publishes the files one at a time.
func (b *externalTransaction) commit() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	upsert, upsertWrites, held := b.upsert, b.upsertWrites, context.Background()
	b.upsert, b.upsertWrites = nil, 0
	if upsert != nil {
		locked, unlock, err := upsert.lock()
		if err != nil {
			return err
		}
		defer unlock()
		held = locked
	}
	var written []string
	for i, f := range b.files {
		err := context.Cause(held)
		if err == nil {
			err = f.publish()
		}
		if err != nil {
			b.files = b.files[i:]
			switch {
			case i == 0:
				return err
			case i < upsertWrites:
				return upsert.incompleteError(err, written)
			}
			// Don't wrap the error with %w, so that the query is not retried.
			return fmt.Errorf("%s; already written: %s", err, strings.Join(written, ", "))
		}
		if f.replaces == nil {
			written = append(written, secrets.Mask(f.address))
		}
	}
	b.files = nil
	return nil
}

// abort discards the uncommitted files.
func (b *externalTransaction) abort() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	var errs []error
	for _, f := range b.files {
		errs = append(errs, f.Output.Abort())
	}
	b.files, b.upsert, b.upsertWrites = nil, nil, 0
	return errors.Join(errs...)
}

// An externalTarget is a remote file that is written in full. It implements formats.Target.
type externalTarget struct {
	external.Output
	address string
	batch   *externalTransaction
	seen    *Versions
	upsert  bool

	replaces external.Output // the interim version that the query publishes before this one, or nil
}

// publish makes the file visible. If the query has read the file, the write is conditional on the
// version that was read. If an upsert found no file, the write is conditional on the file still
// being absent. A failed condition causes the query to be retried.
func (t externalTarget) publish() error {
	if interim, ok := t.replaces.(external.VersionedOutput); ok {
		version, err := interim.CommittedVersion()
		if err != nil {
			return fmt.Errorf("%s: %w", secrets.Mask(t.address), err)
		}
		t.Require(external.Precondition{Version: version})
	} else if version, ok := t.seen.openedVersion(t.address); ok {
		t.Require(external.Precondition{Version: version})
	} else if t.upsert {
		t.Require(external.Precondition{Absent: true})
	}
	err := t.Output.Commit()
	if errors.Is(err, external.ErrChanged) {
		return local.OvertakenError(secrets.Mask(t.address))
	}
	if err == nil {
		t.seen.setOpened(t.address, false) // a later statement in the script may replace the file again
	}
	return err
}

// Commit implements write.Output. The file becomes visible together with the query's other files.
func (t externalTarget) Commit() error {
	if err := t.Prepare(); err != nil {
		return err
	}
	t.batch.mu.Lock()
	defer t.batch.mu.Unlock()
	t.batch.files = append(t.batch.files, t)
	return nil
}

// Existing implements formats.Target. Remote files are never appended to.
func (externalTarget) Existing() (scan.Input, error) { return nil, nil }

// RequireEmptyTarget implements formats.Target.
func (externalTarget) RequireEmptyTarget() {}

// EndLine implements formats.Target.
func (externalTarget) EndLine() error { return nil }

// appendError returns the error for an attempt to append to a remote file.
func appendError(display string) error {
	return &connect.Error{
		File: display, Msg: "mode = 'append' is not supported for remote files",
		Hint: "write a new file, and read both with a glob",
	}
}

var _ formats.Target = externalTarget{}
