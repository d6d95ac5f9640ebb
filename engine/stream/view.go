package stream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
)

// viewGrace is how long the job of a materialized view keeps run files that it no longer needs.
const viewGrace = 5 * time.Second

// A viewFile is the contents of a materialized view's file. The view's job rewrites the file in the
// first epoch after each start, because a restore moves the job to another directory.
type viewFile struct {
	Format  int // always 1
	Query   string
	Columns types.Schema
	Dir     string // the job's directory
}

// A savedView is the part of a frontier that identifies the operator state that holds a
// materialized view's rows.
type savedView struct {
	State  int
	Schema types.Schema
}

// A viewPosition identifies one version of a materialized view.
type viewPosition struct {
	Dir   string
	State int
	Epoch int64
}

// A View is the current version of a materialized view.
type View struct {
	Query   string
	Columns types.Schema
	Scan    logical.ViewScan // a scan that reads the view's rows; it has no output columns

	position viewPosition
	files    map[string]int64 // sizes of the files in the view's runsDir
}

// CheckpointPath returns the path of the file that changes with each version of the view.
func (v *View) CheckpointPath() string { return v.position.Dir + frontierName }

// OpenView finds the current version of the materialized view whose file is at path.
func OpenView(ctx context.Context, opener *places.SessionOpener, path string) (*View, error) {
	text, err := (&storedState{here: opener}).readFile(ctx, path)
	if err != nil {
		return nil, err
	}
	if text == nil {
		return nil, &connect.Error{File: path, Msg: "no such materialized view", Err: fs.ErrNotExist}
	}
	var file viewFile
	if err := json.Unmarshal(text, &file); err != nil || file.Format != 1 || !strings.HasSuffix(file.Dir, "/") {
		return nil, &connect.Error{
			File: path, Msg: "is not a materialized view, or was created by a newer version of rainsql",
		}
	}
	dir := &storedState{here: opener, dir: file.Dir}
	f, err := dir.readFrontier(ctx)
	if err != nil {
		return nil, err
	}
	// After a restore to another cluster, the directory can belong to a different job.
	if f == nil || f.Keyed == nil || f.Keyed.View == nil || len(f.Keyed.View.Schema) < len(file.Columns) ||
		!strings.Contains(f.Query, file.Query) {
		name := analyze.ViewJobName(path)
		return nil, &connect.Error{
			Msg: fmt.Sprintf("the job that maintains materialized view %s has been dropped, "+
				"or has not run since a restore", name),
			Hint: "check SHOW JOBS, or use DROP MATERIALIZED VIEW " + name,
		}
	}
	if err := dir.listFiles(ctx); err != nil {
		return nil, err
	}
	v := &View{
		Query: file.Query, Columns: file.Columns, position: viewPosition{file.Dir, f.Keyed.View.State, f.Epoch},
		files: dir.runFiles(),
	}
	latest := runsOfEpoch(v.files, f.Epoch) // every epoch of a view writes a run
	if len(latest) == 0 || checkPresent(file.Dir, f.Keyed.Runs, v.files) != nil {
		return nil, &connect.Error{File: path, Msg: "the view's files are missing", Err: connector.ErrChanged}
	}
	runs := append(latest, f.Keyed.Runs...)
	v.Scan = logical.ViewScan{
		Path: path, Runs: runPaths(file.Dir, runs), Bytes: totalSize(runs), State: v.position.State,
		Schema: f.Keyed.View.Schema,
	}
	return v, nil
}

// changesSince returns the run files of the epochs that follow an earlier version of the view. The
// ok result is false if some of those files have been removed.
func (v *View) changesSince(earlier viewPosition) (paths []string, ok bool) {
	now := v.position
	if earlier.Dir != now.Dir || earlier.State != now.State || earlier.Epoch > now.Epoch {
		return nil, false
	}
	for epoch := earlier.Epoch + 1; epoch <= now.Epoch; epoch++ {
		runs := runsOfEpoch(v.files, epoch)
		if len(runs) == 0 {
			return nil, false
		}
		paths = append(paths, runPaths(now.Dir, runs)...)
	}
	return paths, true
}

// writeViewFile returns a plan that writes the file of the materialized view that this query
// maintains.
func (st *continuousQuery) writeViewFile() (*logical.Sink, error) {
	v := st.stream.View
	if st.env.Job == nil {
		return nil, errors.New("a materialized view can only be maintained by its job")
	}
	return writeJSON(v.Path, viewFile{Format: 1, Query: v.Query, Columns: v.Columns, Dir: st.cfg.dir}, nil)
}
