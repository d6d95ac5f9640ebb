package engine

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
)

var _ analyze.SchemaCatalog = (*catalog)(nil)

// schemaMarker is the file that keeps the directory of an empty schema in existence.
const schemaMarker = ".schema"

func (s *Session) filesOfSchema(ctx context.Context, schema string) ([]sdfs.FileInfo, error) {
	if strings.ContainsAny(schema, `*?[]{}\/`) {
		return nil, nil
	}
	return s.engine.store.List(ctx, analyze.SchemaDirectory(schema)+"**")
}

// HasSchema implements analyze.SchemaCatalog.
func (cat *catalog) HasSchema(ctx context.Context, name string) (bool, error) {
	files, err := cat.session.filesOfSchema(ctx, name)
	if err != nil {
		return false, cat.recordFault(err)
	}
	return len(files) > 0, nil
}

// TempSchema implements analyze.SchemaCatalog.
func (cat *catalog) TempSchema(create bool) string { return cat.session.temp.get(create) }

// Schemas returns the sorted names of the schemas whose tables the session can read.
func (s *Session) Schemas(ctx context.Context) ([]string, error) {
	files, err := s.engine.store.List(ctx, analyze.SchemaDirectory("*")+"**")
	if err != nil {
		return nil, err
	}
	return slices.Sorted(maps.Keys(s.filesBySchema(files))), nil
}

// filesBySchema groups files by schema, and makes their names relative to it. It always includes
// the public schema, and omits the temporary tables of other sessions.
func (s *Session) filesBySchema(files []sdfs.FileInfo) map[string][]sdfs.FileInfo {
	bySchema := map[string][]sdfs.FileInfo{analyze.PublicSchema: nil}
	for _, f := range files {
		var schema string
		schema, f.Name = analyze.SplitSchema(f.Name)
		if !strings.HasPrefix(schema, analyze.TempSchemaPrefix) || schema == s.temp.get(false) {
			bySchema[schema] = append(bySchema[schema], f)
		}
	}
	return bySchema
}

func (s *Session) createSchema(ctx context.Context, cat *catalog, m *analyze.CreateSchema, h Handler) error {
	store, err := cat.openStoreForChange(ctx)
	if err != nil {
		return err
	}
	// Replace the marker, so that concurrent statements with IF NOT EXISTS all succeed.
	w, err := store.Create(ctx, analyze.SchemaDirectory(m.Name)+schemaMarker, sdfs.Replace)
	if err != nil {
		return err
	}
	if _, err := io.WriteString(w, m.Name+"\n"); err != nil {
		return errors.Join(err, w.Abort())
	}
	if err := w.Commit(ctx); err != nil {
		return err
	}
	h.Notice("created schema " + m.Name)
	return nil
}

func (s *Session) dropSchema(ctx context.Context, cat *catalog, m *analyze.DropSchema, h Handler) error {
	store, err := cat.openStoreForChange(ctx)
	if err != nil {
		return err
	}
	files, err := s.filesOfSchema(ctx, m.Name)
	if err != nil {
		return err
	}
	var names []string
	for _, f := range files {
		switch _, name := analyze.SplitSchema(f.Name); {
		case name != schemaMarker && !m.Cascade:
			return fmt.Errorf("schema %s is not empty; add CASCADE to drop its tables and views", m.Name)
		case strings.HasSuffix(name, analyze.MaterializedViewExtension):
			return fmt.Errorf("schema %s contains a view that has a job; first run DROP MATERIALIZED VIEW %s",
				m.Name, analyze.ViewJobName(f.Name))
		}
		names = append(names, f.Name)
	}
	if err := removeAll(ctx, store, names); err != nil {
		return err
	}
	h.Notice("dropped schema " + m.Name + ": " + human.Count(int64(len(names)), "file") +
		" removed from the file store")
	return nil
}

// removeAll removes files. It is atomic for up to sdfs.MaxRemove files.
func removeAll(ctx context.Context, store *sdfs.Store, names []string) error {
	for some := range slices.Chunk(names, sdfs.MaxRemove) {
		if err := store.Remove(ctx, some...); err != nil {
			return err
		}
	}
	return nil
}

// A tempSchema holds the name of the schema for a client's temporary tables. The name is chosen on
// first use, so that other clients need not search for temporary tables. It is safe for concurrent
// use.
type tempSchema struct {
	mu   sync.Mutex
	name string
}

func (t *tempSchema) get(create bool) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if create && t.name == "" {
		t.name = analyze.TempSchemaPrefix + strings.ToLower(rand.Text()[:16])
	}
	return t.name
}

// UseTemporarySchema makes the session keep its temporary tables in the given schema, and leave
// them there when it is closed. The name must be pg_temp_ followed by lowercase letters and digits.
func (s *Session) UseTemporarySchema(name string) error {
	if ok, _ := regexp.MatchString("^"+analyze.TempSchemaPrefix+"[a-z0-9]{1,40}$", name); !ok {
		return errkind.Usage.Errorf("invalid temporary schema %q: expected pg_temp_ and up to 40 letters or digits",
			name)
	}
	s.temp, s.ownsTemp = &tempSchema{name: name}, false
	return nil
}

// tempSchemaLifetime is how long the temporary tables of a crashed client are kept after their last
// change.
const tempSchemaLifetime = 7 * 24 * time.Hour

// DropTemporaryTables drops the session's temporary tables, along with any that have expired.
func (s *Session) DropTemporaryTables(ctx context.Context) error {
	own := s.temp.get(false)
	if own == "" {
		return nil
	}
	files, err := s.engine.store.List(ctx, analyze.SchemaDirectory(analyze.TempSchemaPrefix+"*")+"**")
	if err != nil || len(files) == 0 {
		return err
	}
	inUse := map[string]bool{}
	for _, f := range files {
		if schema, _ := analyze.SplitSchema(f.Name); s.engine.cfg.Now().Sub(f.Modified) < tempSchemaLifetime {
			inUse[schema] = schema != own
		}
	}
	var names []string
	for _, f := range files {
		if schema, _ := analyze.SplitSchema(f.Name); !inUse[schema] {
			names = append(names, f.Name)
		}
	}
	store, err := s.engine.store.Open(ctx)
	if err != nil {
		return err
	}
	return removeAll(ctx, store, names)
}

// Close ends the session and drops its temporary tables, unless they belong to a state that was
// passed to SetState. It works even if ctx is done. A failure is only logged, because the tables
// expire later.
func (s *Session) Close(ctx context.Context) {
	if !s.ownsTemp || s.temp.get(false) == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	if err := s.DropTemporaryTables(ctx); err != nil {
		s.engine.cfg.Log.Warn("cannot drop temporary tables", zap.Error(err))
	}
}
