package analyze

import (
	"strings"

	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser/ast"
)

// CreateJob makes a pipeline one that a cluster keeps running. Text is a script that has the same meaning on its own: the names that the pipeline uses are
// defined before it.
type CreateJob struct {
	Name, Text string
	Replace    bool     // a job of this name goes on with the text
	Keeps      []Groups // the groups that the pipeline keeps from epoch to epoch
	Appends    []string // as Stream has them
	Notices    []string
}

// ControlJob does something with a job: Action is PAUSE, RESUME, DROP or DRAIN.
type ControlJob struct{ Action, Name string }

// definitionText is the text of a LET or CREATE FUNCTION.
type definitionText struct {
	text string
	pipe *ast.Pipeline // of a LET
}

func (a *Analyzer) bindCreateJob(b *ast.CreateJob) *CreateJob {
	if b.Savepoint != nil {
		a.reportUnsupported(b, "CREATE JOB … FROM SAVEPOINT")
		return nil
	}
	if !a.checkCluster(b) {
		return nil
	}
	before := len(a.diags.List)
	if b.Replace {
		done, err := a.catalog.BeginJobReplacement(a.ctx, b.Name.Text)
		if err != nil {
			a.errorf(b.Name, "", "%s", err)
			return nil
		}
		defer done()
	}
	plan := a.bindQuery(b.Value)
	if plan == nil || len(a.diags.List) > before {
		return nil
	}
	switch {
	case a.stream == nil:
		a.errorf(b.Value, "write FOLLOW behind the source: FROM 'events/*.jsonl' FOLLOW …", "a job follows a source, and this pipeline has an end")
		return nil
	case a.stream.Limit >= 0:
		a.errorf(b.Value, "leave it out; DROP JOB ends a job", "a job has no end, and LIMIT would be one")
		return nil
	case plan.Target == nil:
		a.errorf(b.Value, "end it with INTO 'name.csv'", "a job writes its rows into a file, and this one names none")
		return nil
	case !registry.Lookup(plan.Target.Path).Shared:
		a.errorf(b.Value, "name a file of SDFS, and fetch it with fs get", "a job outlives this session, and '%s' is on this machine's disk", plan.Target.Path)
		return nil
	}
	var text strings.Builder
	for _, d := range a.env.texts {
		if d.pipe == nil || a.letUses[d.pipe] != nil {
			text.WriteString(d.text + ";\n")
		}
	}
	start, end := b.Value.Extent()
	text.WriteString(a.src[start.Offset:end.Offset])
	if secrets.Mask(text.String()) != text.String() {
		a.errorf(b.Value, "leave it out, and have the servers find it in the file that their --secrets names", "the cluster keeps a job's text, and this one has a secret in an address")
		return nil
	}
	return &CreateJob{Name: b.Name.Text, Text: text.String(), Replace: b.Replace, Keeps: a.stream.Groups, Appends: a.stream.Appends, Notices: a.stream.Notices}
}

func (a *Analyzer) bindControlJob(b *ast.Control) *ControlJob {
	if !a.checkCluster(b) {
		return nil
	}
	m := &ControlJob{Action: strings.ToUpper(b.Action), Name: b.Name.Text}
	if b.Drain {
		if m.Action != "DROP" {
			a.errorf(b, "write DROP JOB "+b.Name.Text+" DRAIN", "DRAIN writes what is open, and then the job ends")
			return nil
		}
		m.Action = "DRAIN"
	}
	return m
}

func (a *Analyzer) checkCluster(n ast.Node) bool {
	if !a.catalog.HasCluster() {
		a.errorf(n, "start one with 'rainsql server --data DIR', and name it with --connect; FROM … FOLLOW runs here until Ctrl-C", "a job needs a server, which keeps it running")
		return false
	}
	return true
}
