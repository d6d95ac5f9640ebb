package stream

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/planner/logical"
)

// A continuous query is normally bound only once. The exception is a query that reads bounded
// tables. The columns and files of such tables are part of the plan, so the query is bound again in
// the first epoch after a table has changed.

// Tables describes the bounded tables that were read when a statement was bound.
type Tables struct {
	// Files maps the path of each table to the path of a file whose version changes whenever the
	// table does.
	Files map[string]string
	Views map[string]*View // the materialized views among the tables, by path
	// Volatile is set if the statement reads something that has no version, such as a system table.
	Volatile bool
}

// tableWatcher tracks the versions of a query's tables.
type tableWatcher struct {
	Tables
	store *places.Store

	// The following maps are keyed by file. A version is always recorded before its table is bound,
	// so that the next epoch notices any change in between.
	read    map[string]places.TableVersion // versions that the last epoch read
	bound   map[string]places.TableVersion // versions that the plan refers to
	current map[string]places.TableVersion

	viewsRead map[string]viewPosition // by path

	isFrozen      bool      // set once the statement has been interrupted; it then cannot be bound again
	objectsPolled time.Time // when haveChanged last found the followed objects unchanged
}

// poll finds the current versions of the tables with the given paths, or of all tables if the list
// of paths is nil.
func (w *tableWatcher) poll(ctx context.Context, paths []string) (map[string]places.TableVersion, error) {
	versions := map[string]places.TableVersion{}
	for path, file := range w.Files {
		if paths != nil && !slices.Contains(paths, path) {
			continue
		}
		v, err := w.store.TableVersion(ctx, file)
		if err != nil {
			return nil, err
		}
		versions[file] = v
	}
	return versions, nil
}

// objectPollInterval is the time between requests for the version of a table in an object store.
const objectPollInterval = time.Second

// haveChanged reports whether one of the followed tables differs from what the last epoch read.
func (w *tableWatcher) haveChanged(ctx context.Context, followed []string) (bool, error) {
	objectsDue := time.Since(w.objectsPolled) >= objectPollInterval
	if !objectsDue {
		followed = slices.DeleteFunc(slices.Clone(followed), places.IsSingleObject)
	}
	if len(followed) == 0 {
		return false, nil
	}
	versions, err := w.poll(ctx, followed)
	for file, v := range versions {
		if v != w.read[file] {
			return true, nil
		}
	}
	if objectsDue && err == nil {
		w.objectsPolled = time.Now()
	}
	return false, err
}

// waitForChange blocks until a followed table has changed.
func (w *tableWatcher) waitForChange(ctx context.Context, followed []string, watch func(context.Context) error) error {
	longest := 20 * time.Millisecond
	if w.store.Remote && watch == nil {
		longest = 200 * time.Millisecond
	}
	for pause := 2 * time.Millisecond; ; pause = min(2*pause, longest) {
		if err := tails.Sleep(ctx, pause); err != nil {
			return err
		}
		if changed, err := w.haveChanged(ctx, followed); changed || err != nil {
			return err
		}
		if watch != nil && w.store.Remote && !slices.ContainsFunc(followed, places.IsSingleObject) {
			if err := watch(ctx); err != nil {
				return err
			}
		}
	}
}

// rebindIfChanged binds the query again if a table has changed since it was last bound. It reports
// whether the tables differ from those of the previous call.
func (st *continuousQuery) rebindIfChanged(ctx context.Context) (moving bool, err error) {
	w := st.tables
	if w.isFrozen {
		return false, nil
	}
	versions, err := w.poll(ctx, nil)
	if err != nil {
		return false, err
	}
	moving, w.current = !maps.Equal(versions, w.current), versions
	stale := w.Volatile
	for file, v := range versions {
		stale = stale || !v.IsSame(w.bound[file])
	}
	if !stale {
		return moving, nil
	}
	w.bound = nil
	stream, err := st.host.Rebind()
	if err != nil {
		return moving, err
	}
	info, err := stream.Plan.Describe(st.epoch.Options)
	if err != nil {
		return moving, err
	}
	if !slices.Equal(info.States, st.info.States) {
		return moving, errors.New("the columns of a table have changed, so they no longer match the query's saved " +
			"state; undo the change, or drop the job or view and create it again")
	}
	st.stream, w.Tables, w.bound = stream, st.host.Tables(), versions
	return moving, nil
}

// markRead records that an epoch has committed.
func (w *tableWatcher) markRead() { w.read, w.viewsRead = w.bound, w.viewPositions() }

func (w *tableWatcher) viewPositions() (positions map[string]viewPosition) {
	for path, v := range w.Views {
		if positions == nil {
			positions = map[string]viewPosition{}
		}
		positions[path] = v.position
	}
	return positions
}

// epochInputs implements incremental.Inputs.
type epochInputs struct {
	sources *Sources
	tables  *tableWatcher
}

func (in epochInputs) NewRows(s *logical.Scan) *logical.Scan { return in.sources.newRows(s) }

func (in epochInputs) HasChanged(path string) bool {
	w := in.tables
	// A view can commit between the poll and the binding. Use the position that was bound, because
	// that is what markRead records.
	if v := w.Views[path]; v != nil && v.position != w.viewsRead[path] {
		return true
	}
	if file, ok := w.Files[path]; ok {
		return !w.bound[file].IsSame(w.read[file])
	}
	for path := range w.Files { // rows that were computed during binding may depend on any table
		if in.HasChanged(path) {
			return true
		}
	}
	return w.Volatile || w.read == nil
}

func (in epochInputs) ViewChanges(path string) (runs []string, ok bool) {
	since, known := in.tables.viewsRead[path]
	if view := in.tables.Views[path]; known && view != nil {
		return view.changesSince(since)
	}
	return nil, false
}
