package sdfs

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/rainsql/rainsql/test/disks"
)

func TestDeprecatedWriting(t *testing.T) {
	ctx, s := t.Context(), openTiny(t)
	var pieces []*Writer
	for i, content := range []string{"second", "first"} {
		w, err := s.CreatePiece(ctx, "a", int64(1-i))
		pieces = append(pieces, fill(t, w, err, content))
	}
	written, err := s.Detach(ctx, pieces...)
	if err != nil {
		t.Fatal(err)
	}
	entry, err := s.Together(ctx, written)
	if err == nil {
		err = s.Backend().Propose(ctx, entry)
	}
	if err != nil {
		t.Fatal(err)
	}
	mustHold(t, s, contents{"a": "firstsecond"})

	w, err := s.Create(ctx, "a", Replace)
	fill(t, w, err, "other").Over(0)
	if err := w.Commit(ctx); err == nil {
		t.Error("Over(0) replaced an existing file")
	}

	failing := Input{Name: "b", Copy: func(context.Context, io.Writer) error { return errors.New("unreadable") }}
	n, err := s.WriteAll(ctx, []Input{failing}, WriteOptions{Pass: func(Input, error) bool { return true }})
	if n != 0 || err != nil {
		t.Errorf("with Pass, %d files were written: %v", n, err)
	}
	if got := New(s.Backend(), Sizes{Merge: 7}).sizes.MergeRun; got != 7 {
		t.Errorf("Sizes.Merge became %d", got)
	}
}

func TestDeprecatedBackupFields(t *testing.T) {
	ctx := t.Context()
	s, files, _ := versions(t)
	backup, err := Backup(ctx, s.Store, tiny(disks.New()), BackupOptions{})
	if err != nil || backup.New == 0 || backup.New != backup.Copied {
		t.Errorf("%+v, %v", backup, err)
	}
	target := openTiny(t)
	restored, err := target.Restore(ctx, s.Store, RestoreOptions{Leave: func(string) bool { return true }})
	if err != nil || restored.Files != 0 {
		t.Errorf("with Leave: %+v, %v", restored, err)
	}
	if restored, err = s.Restore(ctx, s.Store, RestoreOptions{}); err != nil || restored.Same != len(files) {
		t.Errorf("into the same store: %+v, %v", restored, err)
	}
}
