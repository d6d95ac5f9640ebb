package stream

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
)

// Sources tracks the tables that a script's statements follow, from planning until the last epoch.
type Sources struct {
	Files *tails.Files

	opener   *places.SessionOpener
	follows  map[string]*followedPath // sources of the current statement, by path
	resumed  frontier                 // the checkpoint being resumed, or the zero value
	edited   bool                     // the checkpoint was written by a different version of the query
	readOnce bool                     // set if any source cannot be replayed
}

// followedPath is a path that a statement follows.
type followedPath struct {
	connector connector.Followable
	asked     string               // identifies the source's options as they are written in the query
	table     connector.Table      // the table as first described; its columns never change
	follower  connector.Follower   // nil unless the statement is running
	splits    []connect.TableSplit // splits of the current epoch
}

// NewSources returns the sources of a script. The caller must close the Files field.
func NewSources(opener *places.SessionOpener) *Sources {
	return &Sources{Files: tails.Attach(opener), opener: opener, follows: map[string]*followedPath{}}
}

// Describe returns a followed table. Its columns stay the same until Forget is called.
func (s *Sources) Describe(ctx context.Context, path string, o connect.Options) (*connector.Table, error) {
	asked := places.SourceKey(path, o)
	if fl := s.follows[path]; fl != nil {
		if fl.asked != asked && !registry.Lookup(path).Files {
			return nil, &connect.Error{
				File: path, Msg: "is followed twice with different options",
				Hint: "use the same options, or follow it once in a LET and use that name twice",
			}
		}
		t := fl.table
		t.Notices = nil
		return &t, nil
	}
	c, err := s.opener.Source(ctx, path)
	if err != nil {
		return nil, err
	}
	followable, ok := c.(connector.Followable)
	if !ok {
		return nil, &connect.Error{File: path, Msg: "does not support FOLLOW", Hint: "read it without FOLLOW"}
	}
	var t *connector.Table
	if d, ok := c.(connector.StreamDescriber); ok {
		earlier := connector.Resumed{
			Columns: s.resumed.Columns[tails.SavedPath(path)],
			Reading: s.resumed.Reading[tails.SavedPath(path)], Edited: s.edited,
		}
		t, err = d.DescribeStream(ctx, path, o, earlier)
	} else {
		t, err = c.Describe(ctx, path, o)
	}
	if err != nil {
		return nil, err
	}
	t.Options.FixedColumns, t.Options.Splits, t.Size, t.Figures, t.HasNoRows = true, nil, -1, nil, false
	s.follows[path], s.readOnce = &followedPath{connector: followable, table: *t, asked: asked},
		s.readOnce || t.ReadOnce
	return t, nil
}

// newRows implements incremental.Inputs.
func (s *Sources) newRows(scan *logical.Scan) *logical.Scan {
	fl := s.follows[scan.Path]
	if len(fl.splits) == 0 {
		return nil
	}
	rows := *scan
	rows.Size = connect.SizeOf(fl.splits)
	if p, ok := fl.follower.(connector.Pinner); ok {
		p.Pin()
	} else {
		rows.Options.Splits = fl.splits
	}
	return &rows
}

// FollowsAsStream reports whether a path was treated as a stream of new rows in the checkpoint from
// which the statement resumes.
func (s *Sources) FollowsAsStream(path string) bool { return s.resumed.Columns[path] != nil }

// skipWording returns the words that follow the number of skipped rows in a notice.
func (s *Sources) skipWording() string {
	for _, fl := range s.follows {
		if fl.table.Options.KeepsRejects {
			return "rejected"
		}
	}
	return "skipped (on_error = 'skip')"
}

// Has reports whether a path has been described since the last Forget.
func (s *Sources) Has(path string) bool { return s.follows[path] != nil }

// Forget drops the described tables, so that another statement can follow the same paths.
func (s *Sources) Forget() { clear(s.follows) }

func (s *Sources) closeFollowers() (err error) {
	for _, fl := range s.follows {
		if fl.follower != nil {
			err = errors.Join(err, fl.follower.Close())
		}
		fl.follower, fl.splits = nil, nil
	}
	return err
}

// jobFrontier returns the checkpoint in a job's directory, or nil if there is no checkpoint or the
// directory is "".
func (s *Sources) jobFrontier(ctx context.Context, folder string) (*frontier, error) {
	if folder == "" {
		return nil, nil
	}
	return (&storedState{here: s.opener, dir: folder}).readFrontier(ctx)
}

// ResumeJob makes Describe return the columns from the checkpoint of the job in the given
// directory. This lasts until the returned function is called. The text argument is the job's
// current script, or "" if the script is about to be replaced.
func (s *Sources) ResumeJob(ctx context.Context, folder, text string) (done func(), err error) {
	f, err := s.jobFrontier(ctx, folder)
	if err != nil {
		return nil, err
	}
	resumed, edited, follows := s.resumed, s.edited, s.follows
	s.resumed, s.follows = frontier{}, map[string]*followedPath{} // another statement may need different columns
	if f != nil {
		s.resumed, s.edited = *f, text == "" || !f.isFromQuery(text)
	}
	return func() { s.resumed, s.edited, s.follows = resumed, edited, follows }, nil
}

// CheckReplacement checks that a job can resume from the checkpoint in the given directory. The
// directory may be "". It reports whether there is a checkpoint, and describes the states that
// ALLOW STATE LOSS would discard.
func (s *Sources) CheckReplacement(
	ctx context.Context, dir string, m *analyze.CreateJob, timeZone string,
) (resumes bool, losses []string, err error) {
	f, err := s.jobFrontier(ctx, dir)
	if err != nil || f == nil {
		return false, nil, err
	}
	stored, err := newStoredState(ctx, s.opener, dir)
	if err != nil {
		return false, nil, err
	}
	info, err := m.Stream.Plan.Describe(f.options())
	if err != nil {
		return false, nil, err
	}
	env := Env{Text: m.Text, TimeZone: timeZone, AllowStateLoss: m.AllowStateLoss}
	r, err := f.resumeStates(info, env, stored.names())
	if err == nil && m.Savepoint != "" && info.EmitsChanges && info.CopiesChangelog {
		err = errors.New("the source database no longer has the changes made since the savepoint, " +
			"so rows that the original job " +
			"wrote later would never be deleted")
	}
	if err == nil {
		return true, r.losses, nil
	}
	remedy := "run DROP JOB " + m.Name + " and then CREATE JOB"
	if m.Savepoint != "" {
		remedy = "remove FROM SAVEPOINT"
	}
	if info.DeletesFrom != "" && !registry.Lookup(info.DeletesFrom).Files {
		remedy += "; " + emptyTargetHint(info.DeletesFrom)
	}
	env.AllowStateLoss = true
	if r, lenient := f.resumeStates(info, env, stored.names()); lenient == nil && len(r.losses) > 0 {
		remedy += "\nAlternatively, add ALLOW STATE LOSS before the AS keyword, which has these effects:\n  " +
			strings.Join(r.losses, "\n  ")
	}
	return false, nil, fmt.Errorf("job %s cannot resume with the new query: %w; to start over, %s", m.Name, err, remedy)
}

// ResumeStatement looks for the checkpoint of a statement that has just been bound. If it finds
// one, the statement must be rebound against the source columns in the checkpoint. The tables
// argument holds the paths of the tables that the statement follows.
func (s *Sources) ResumeStatement(
	ctx context.Context, statement string, params map[string]string, tables []string,
) (found bool, err error) {
	if s.resumed.Format != 0 || len(s.follows)+len(tables) == 0 {
		return false, nil
	}
	text, paths := withoutOptions(statement),
		slices.Sorted(slices.Values(slices.AppendSeq(slices.Clone(tables), maps.Keys(s.follows))))
	k, err := streamState(ctx, s.opener, streamDir(text, params, paths), text, paths)
	if err != nil {
		return false, err
	}
	f, err := k.readFrontier(ctx)
	if f == nil || err != nil {
		return false, err
	}
	s.resumed, s.edited = *f, !f.isFromQuery(statement)
	s.Forget()
	return true, nil
}
