package analyze

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A materialized view is a job of the same name that keeps its result in its state. The job writes
// a small file with the extension MaterializedViewExtension, through which readers find that state.

// MaterializedViewExtension is the file extension of materialized views in the file store.
const MaterializedViewExtension = ".mview"

// A View is the materialized view that a continuous query maintains.
type View struct {
	Path    string
	Query   string // the text of the view's query
	Columns types.Schema
}

// DropMaterializedView is a bound statement that removes a materialized view and its job.
type DropMaterializedView struct {
	Name, Path string
	IfExists   bool
}

// A ViewCatalog is a Catalog that supports materialized views.
type ViewCatalog interface {
	// MaterializedView returns a scan of the current rows of a view, without output columns. The
	// view's columns are the first columns of the scan's schema.
	MaterializedView(ctx context.Context, path string) (scan *logical.ViewScan, columns types.Schema, err error)
	// IsJob reports whether the statement is being run by a job, rather than creating one.
	IsJob() bool
}

// MaterializedViewPath returns the file of the materialized view with the given name.
func MaterializedViewPath(n *ast.Name) string {
	if n.Schema == nil || strings.EqualFold(n.Schema.Text, PublicSchema) {
		return n.Text + MaterializedViewExtension
	}
	return SchemaDirectory(schemaText(n.Schema)) + n.Text + MaterializedViewExtension
}

// ViewJobName returns the name of the job that maintains the materialized view in a file.
func ViewJobName(file string) string {
	schema, name := SplitSchema(strings.TrimSuffix(file, MaterializedViewExtension))
	if schema == PublicSchema {
		return name
	}
	return schema + "." + name
}

// ViewPathOfJob returns the file of the materialized view that a job would maintain.
func ViewPathOfJob(job string) string {
	return strings.Replace(job, ".", schemaExtension, 1) + MaterializedViewExtension
}

func (a *Analyzer) bindCreateMaterializedView(v *ast.CreateView) Statement {
	catalog, ok := a.catalog.(ViewCatalog)
	isJob := ok && catalog.IsJob()
	schema := a.schemaOf(v.Name)
	if !isJob {
		if !a.requireSchema(v.Name, schema) {
			return nil
		}
		switch file, ok := a.storedInSchema(schema, v.Name); {
		case !ok:
			return nil
		case file != "" && v.IfNotExists:
			return &Skipped{Notice: v.Name.Text + " already exists, skipping"}
		case file != "":
			a.report(errkind.AlreadyExists, v.Name, "drop it first, or choose another name",
				"%q already exists as '%s'", v.Name.Text, file)
			return nil
		}
	}
	view := &View{Path: MaterializedViewPath(v.Name), Query: a.sourceText(v.Value)}
	a.definesJob = true
	before := len(a.diags.List)
	plan := a.bindQueryInto(v.Value, view)
	switch {
	case plan == nil || len(a.diags.List) > before:
		return nil
	case a.stream == nil && !isJob:
		if !a.checkNewName(v.Name) {
			return nil
		}
		return a.bindCreateSnapshotView(v)
	case a.stream == nil:
		a.errorf(v.Value, "", "the materialized view of a job must follow at least one source")
		return nil
	case !isJob && !a.checkJobsAvailable(v, "materialized views with FOLLOW"):
		return nil
	case plan.Target != nil:
		a.errorf(v.Value, "remove INTO, or use TEE INTO", "a materialized view cannot end with INTO")
		return nil
	}
	view.Columns = plan.Schema()
	for i, f := range view.Columns {
		if at, _, ambiguous := view.Columns.Index(f.Name); ambiguous || at != i {
			a.errorf(v.Value, "use AS to make the names unique", "column %q appears more than once in the view", f.Name)
			return nil
		}
	}
	if isJob {
		return &Query{Plan: plan, Stream: a.stream}
	}
	text, ok := a.jobText(v)
	if !ok {
		return nil
	}
	return &CreateJob{Name: ViewJobName(view.Path), Text: text, Stream: a.stream}
}

// bindMaterializedView binds a reference to a materialized view.
func (a *Analyzer) bindMaterializedView(s *ast.Source, at ast.Node, file string) *boundTable {
	if a.readsWrittenFiles(file) {
		a.defers = true
		return unknownTable()
	}
	catalog, ok := a.catalog.(ViewCatalog)
	if !ok {
		a.reportUnsupported(at, "a materialized view")
		return unknownTable()
	}
	found, columns, err := catalog.MaterializedView(a.ctx, file)
	if err != nil {
		a.reportFileError(at, err)
		return unknownTable()
	}
	scan, name := *found, strings.TrimSuffix(path.Base(file), MaterializedViewExtension)
	t := &boundTable{node: &scan, scope: &scope{source: name}}
	for i, f := range columns {
		col := a.newColumn(f.Name, f.Type)
		scan.Out, scan.Chosen = append(scan.Out, col), append(scan.Chosen, i)
		t.scope.entries = append(t.scope.entries, scopeEntry{table: name, name: f.Name, col: col})
	}
	if s.Follow {
		a.followTable(t, s, file)
	}
	return t
}

func (a *Analyzer) bindDropMaterializedView(b *ast.Control) Statement {
	// Name the view's file explicitly. Otherwise a table file with the same name would make the
	// name ambiguous, and the view could not be dropped.
	file, ok := MaterializedViewPath(b.Name), true
	if a.hasChangedTables || !a.isMaterializedView(file) {
		file, ok = a.storedTable(b.Name)
	}
	switch a.hasDropped = true; {
	case !ok:
		return nil
	case file == "":
		file = MaterializedViewPath(b.Name)
	case !IsMaterializedViewFile(file):
		a.errorf(b.Name, "use DROP TABLE or DROP VIEW", "%q is not a materialized view", b.Name.Text)
		return nil
	case strings.HasSuffix(file, SnapshotViewExtension):
		return &DropTable{Name: b.Name.Text, Path: file}
	case !a.checkJobsAvailable(b, "materialized views with FOLLOW"):
		return nil
	}
	if b.Cascade {
		a.warn("CASCADE has no effect: views that read " + b.Name.Text + " are not dropped")
	}
	return &DropMaterializedView{Name: ViewJobName(file), Path: file, IfExists: b.IfExists}
}

func (a *Analyzer) isMaterializedView(file string) bool {
	catalog, ok := a.catalog.(ViewCatalog)
	if !ok {
		return false
	}
	_, _, err := catalog.MaterializedView(a.ctx, file)
	return !errors.Is(err, fs.ErrNotExist) // a damaged view can be dropped too
}

func (a *Analyzer) sourceText(n ast.Node) string {
	start, end := n.Extent()
	return strings.TrimSpace(a.src[start.Offset:end.Offset])
}
