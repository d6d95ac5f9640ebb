package places

import (
	"errors"
	"io"
	"testing"

	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/objectstore"
)

// An object that matches two globs of a query is read at a single version.
func TestObjectChangesBetweenPatterns(t *testing.T) {
	objects := objectstore.Start(t)
	p, err := newExternalPlace(t.Context(), NewExternalClients(external.Access{Getenv: objects.Getenv}), "s3://b/",
		NewVersions(), nil)
	must(t, err)
	objects.Put("b/a.csv", "n\n1\n")
	must(t, errorOf(p.Glob("s3://b/*.csv")))
	objects.Put("b/a.csv", "n\n2\n")
	if names, err := p.Glob("s3://b/a*"); !errors.Is(err, dag.ErrChanged) {
		t.Errorf("%q, %v", names, err)
	}
}

// Listed files are not opened if access to their URL is denied.
func TestListedObjectIsRefused(t *testing.T) {
	objects := objectstore.Start(t)
	access := external.Access{
		Getenv: objects.Getenv, CheckAddress: func(string) error { return errors.New("may not be reached") },
	}
	s := NewStore(sdfs.Config{}, nil, false).Reach(NewExternalClients(access))
	_, _, err := s.OpenExternal(t.Context(), []external.FileInfo{{Address: "s3://b/a.csv"}})
	wantErrors(t, "may not be reached", map[string]error{"opening": err})
}

// incompleteOutput is a file whose upload is incomplete.
type incompleteOutput struct{ external.Output }

func (incompleteOutput) Prepare() error { return io.ErrShortWrite }

// An incompletely uploaded file is not published.
func TestIncompleteObject(t *testing.T) {
	batch := &externalTransaction{}
	if err := (externalTarget{Output: incompleteOutput{}, batch: batch}).Commit(); !errors.Is(err, io.ErrShortWrite) ||
		len(batch.files) > 0 {
		t.Errorf("%v, with %d files", err, len(batch.files))
	}
}
