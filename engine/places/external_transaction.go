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

// externalTransaction gathers the files of systems outside that one query writes. All of them are complete before the first appears; there is no one step for
// all. Safe for concurrent use.
type externalTransaction struct {
	mu    sync.Mutex
	files []externalTarget

	upsert       *externalUpsert // the partitioned upsert of the query, if it has one
	upsertWrites int             // how many of files, from the first, belong to it
}

func (b *externalTransaction) addUpsert(u *externalUpsert, writes []externalTarget) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.upsert, b.upsertWrites, b.files = u, len(writes), append(writes, b.files...)
}

// commit makes the files visible, one after the other.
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
			// Not %w: the query must not be run again.
			return fmt.Errorf("%s: written before this failed: %s", err, strings.Join(written, ", "))
		}
		if f.replaces == nil {
			written = append(written, secrets.Mask(f.address))
		}
	}
	b.files = nil
	return nil
}

// abort drops the files that were not committed.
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

// externalTarget is a file that is written anew. It implements formats.Target.
type externalTarget struct {
	external.Output
	address string
	batch   *externalTransaction
	seen    *Versions
	upsert  bool

	replaces external.Output // an interim version of the file that the query publishes first, or nil
}

// publish makes the file visible. If the query has read the file, or is an upsert that found none,
// the write succeeds only while that still holds; otherwise the query runs again.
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
		t.seen.setOpened(t.address, false) // a later statement of the script may replace it again
	}
	return err
}

// Commit implements write.Output. The file appears with the others of its query.
func (t externalTarget) Commit() error {
	if err := t.Prepare(); err != nil {
		return err
	}
	t.batch.mu.Lock()
	defer t.batch.mu.Unlock()
	t.batch.files = append(t.batch.files, t)
	return nil
}

// Existing implements formats.Target: such files are not extended.
func (externalTarget) Existing() (scan.Input, error) { return nil, nil }

// RequireEmptyTarget implements formats.Target.
func (externalTarget) RequireEmptyTarget() {}

// EndLine implements formats.Target.
func (externalTarget) EndLine() error { return nil }

// appendError refuses to extend a file.
func appendError(display string) error {
	return &connect.Error{File: display, Msg: "mode = 'append': files of other systems cannot be extended", Hint: "write another file, and read both by a pattern"}
}

var _ formats.Target = externalTarget{}
