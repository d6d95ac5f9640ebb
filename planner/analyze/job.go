package analyze

import (
	"context"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser/ast"
)

// CreateJob is a bound CREATE JOB statement, which asks the cluster to run a pipeline continuously.
// Text is a self-contained script that includes the definitions of the names that the pipeline
// uses.
type CreateJob struct {
	Name, Text string
	Replace    bool // an existing job of this name resumes with the new text
	Stream     *Stream

	Savepoint      string // directory of the savepoint to start from, or ""
	AllowStateLoss bool   // the job may resume although some of its states do not match the checkpoint
}

// CreateSavepoint is a bound CREATE SAVEPOINT statement. Dir ends with a slash.
type CreateSavepoint struct{ Dir, Job string }

// A SavepointCatalog is a Catalog that can start jobs from savepoints.
type SavepointCatalog interface {
	// BeginRestore is like Catalog.BeginJobReplacement, but for the savepoint in a directory.
	BeginRestore(ctx context.Context, dir string) (done func(), err error)
}

func (a *Analyzer) bindCreateSavepoint(b *ast.CreateSavepoint) *CreateSavepoint {
	if !a.checkJobsAvailable(b, "savepoints") {
		return nil
	}
	dir, ok := a.bindSavepointDir(b.Dir)
	if !ok {
		return nil
	}
	a.written[dir] = true
	return &CreateSavepoint{Dir: dir, Job: b.Job.Text}
}

func (a *Analyzer) bindSavepointDir(t *ast.Text) (string, bool) {
	dir, ok := a.bindPath(t)
	if ok && (!registry.Lookup(dir).Managed || connect.HasPattern(dir) || strings.HasPrefix(dir, "system/")) {
		a.errorf(t, "write a path such as 'savepoints/before-upgrade/'",
			"a savepoint must be a directory in the file store, outside system/")
		return "", false
	}
	return strings.TrimSuffix(dir, "/") + "/", ok
}

// beginResuming makes the sources of a job use the columns of the checkpoint that it resumes from,
// until done is called. It returns the directory of the job's savepoint, or "" if it has none. done
// is nil after an error.
func (a *Analyzer) beginResuming(b *ast.CreateJob) (savepoint string, done func()) {
	var err error
	catalog, supported := a.catalog.(SavepointCatalog)
	switch {
	case b.Savepoint == nil && !b.Replace:
		return "", func() {}
	case b.Savepoint == nil:
		done, err = a.catalog.BeginJobReplacement(a.ctx, b.Name.Text)
	case b.Replace:
		a.errorf(b.Savepoint, "drop the job first, and then use CREATE JOB",
			"an existing job cannot be restored from a savepoint")
	case !supported:
		a.reportUnsupported(b, "CREATE JOB … FROM SAVEPOINT")
	default:
		var ok bool
		if savepoint, ok = a.bindSavepointDir(b.Savepoint); ok && a.written[savepoint] && !a.Running {
			a.defers = true // an earlier statement of the script creates the savepoint
		} else if ok {
			done, err = catalog.BeginRestore(a.ctx, savepoint)
		}
	}
	if err != nil {
		a.errorf(b.Name, "", "%s", err)
		return "", nil
	}
	return savepoint, done
}

// ControlJob is a bound statement that controls a job. Action is PAUSE, RESUME, DROP or DRAIN.
type ControlJob struct{ Action, Name string }

// definitionText is the source text of a LET or CREATE FUNCTION.
type definitionText struct {
	text    string
	pipe    *ast.Pipeline // the LET's pipeline; nil for a function
	dialect dialect
}

func (a *Analyzer) bindCreateJob(b *ast.CreateJob) *CreateJob {
	if !a.checkJobsAvailable(b, "jobs") {
		return nil
	}
	before := len(a.diags.List)
	savepoint, done := a.beginResuming(b)
	if done == nil {
		return nil
	}
	defer done()
	a.definesJob = true
	plan := a.bindQuery(b.Value)
	if plan == nil || len(a.diags.List) > before {
		return nil
	}
	switch {
	case a.stream == nil:
		a.errorf(b.Value, "add FOLLOW after the source: FROM 'events/*.jsonl' FOLLOW …",
			"a job must read a stream, but this query is bounded")
		return nil
	case a.stream.Limit >= 0:
		a.errorf(b.Value, "remove LIMIT, and use DROP JOB to stop the job",
			"LIMIT is not allowed in a job, which runs continuously")
		return nil
	case plan.Target == nil:
		a.errorf(b.Value, "end the pipeline with INTO 'name.csv'",
			"a job must write its rows to a file, topic or table")
		return nil
	case !registry.Lookup(plan.Target.Path).Shared:
		a.errorf(b.Value, "write to the file store, and download the file with 'rainsql fs get'",
			"a job cannot write to the local file '%s', because the job keeps running after this "+
				"session ends", plan.Target.Path)
		return nil
	}
	text, ok := a.jobText(b.Value)
	if !ok {
		return nil
	}
	return &CreateJob{
		Name: b.Name.Text, Text: text, Replace: b.Replace, Stream: a.stream,
		Savepoint: savepoint, AllowStateLoss: b.AllowStateLoss,
	}
}

// jobText returns a self-contained script that ends with the given statement. ok is false after an
// error.
func (a *Analyzer) jobText(statement ast.Node) (script string, ok bool) {
	var text strings.Builder
	current := a.env.dialect // the job starts with the session's settings
	switchTo := func(d dialect) {
		if d != current {
			text.WriteString("SET dialect = '" + d.String() + "';\n")
		}
		current = d
	}
	for _, d := range a.env.texts {
		if d.pipe == nil || a.letUses[d.pipe] != nil {
			switchTo(d.dialect)
			text.WriteString(d.text + ";\n")
		}
	}
	switchTo(a.env.dialect)
	start, end := statement.Extent()
	text.WriteString(a.src[start.Offset:end.Offset])
	if secrets.Mask(text.String()) != text.String() {
		a.errorf(statement, "remove the secret, and put it in the servers' --secrets file",
			"a job cannot contain a secret in a URL, because its query text is stored")
		return "", false
	}
	return text.String(), true
}

func (a *Analyzer) bindControlJob(b *ast.Control) *ControlJob {
	if !a.checkJobsAvailable(b, "jobs") {
		return nil
	}
	m := &ControlJob{Action: strings.ToUpper(b.Action), Name: b.Name.Text}
	if b.Drain {
		if m.Action != "DROP" {
			a.errorf(b, "write DROP JOB "+b.Name.Text+" DRAIN", "DRAIN is only allowed with DROP JOB")
			return nil
		}
		m.Action = "DRAIN"
	}
	return m
}

// A JobCatalog is a Catalog that may be able to run jobs without a cluster.
type JobCatalog interface {
	// HasJobs reports whether jobs can be created and listed.
	HasJobs() bool
}

func (a *Analyzer) hasJobs() bool {
	if catalog, ok := a.catalog.(JobCatalog); ok {
		return catalog.HasJobs()
	}
	return a.catalog.HasCluster()
}

func (a *Analyzer) checkJobsAvailable(n ast.Node, what string) bool {
	if !a.hasJobs() {
		a.errorf(n, "send the statement to 'rainsql serve', or to a cluster with --connect; "+
			"without a server, you can run the query with FOLLOW until you press Ctrl-C", "%s require a server", what)
		return false
	}
	return true
}
