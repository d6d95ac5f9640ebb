package multi_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/multi"
	"github.com/rainsql/rainsql/expr/types"
)

var errLost = errors.New("lost")

// disk is a fake file system whose files have a single column and no readable rows. It makes one
// chosen call fail.
type disk struct{ calls, at, live int }

func (d *disk) call() error {
	if d.calls++; d.calls == d.at {
		return errLost
	}
	return nil
}

func (d *disk) open(_ context.Context, name string, _ connect.Options) (connect.Source, error) {
	if err := d.call(); err != nil {
		return nil, err
	}
	d.live++
	return fileOfDisk{typed{schema: types.Schema{{Name: "x", Type: types.INT}}}, d, name}, nil
}

type fileOfDisk struct {
	typed
	d    *disk
	name string
}

func (f fileOfDisk) Splits(int64) ([]connect.Split, error) {
	return []connect.Split{{File: f.name, Length: 5}, {File: f.name, Offset: 5, Length: 5}}, f.d.call()
}

func (f fileOfDisk) Open(context.Context, connect.Split, connect.Scan) (connect.Reader, error) {
	return nil, errors.Join(f.d.call(), errors.ErrUnsupported)
}

func (f fileOfDisk) Close() error {
	f.d.live--
	return f.d.call()
}

// TestFailedFiles fails each call in turn, using more files than the pool keeps open. The error
// must be returned and no file may be left open.
func TestFailedFiles(t *testing.T) {
	var names []string
	for i := range 70 {
		names = append(names, fmt.Sprint(i))
	}
	schema := types.Schema{{Name: "x", Type: types.INT}}
	for how, open := range map[string]func(d *disk) (*multi.Source, error){
		"unknown": func(d *disk) (*multi.Source, error) {
			return multi.Open(t.Context(), names, connect.Options{}, d.open)
		},
		"known": func(d *disk) (*multi.Source, error) {
			return multi.OpenWithMetadata(t.Context(), schema, names, make([]*multi.FileMetadata, len(names)),
				connect.Options{}, d.open)
		},
	} {
		use := func(d *disk) (all error) {
			src, err := open(d)
			if err != nil {
				return err
			}
			defer func() { all = errors.Join(all, src.Close()) }()
			splits, err := src.Splits(0)
			if err != nil {
				return err
			}
			if len(splits) != 2*len(names) || splits[3].Ordinal != 3 || splits[3].First != 2 || splits[3].File != "1" {
				t.Errorf("%s: %d splits, %+v", how, len(splits), splits[3])
			}
			if _, err := src.Open(t.Context(), splits[0], connect.Scan{}); !errors.Is(err, errors.ErrUnsupported) ||
				errors.Is(err, errLost) {
				return err
			}
			return nil
		}
		whole := &disk{}
		if err := use(whole); err != nil || whole.live != 0 {
			t.Errorf("%s: %v, %d files are open", how, err, whole.live)
		}
		for at := 1; at <= whole.calls; at++ {
			d := &disk{at: at}
			if err := use(d); !errors.Is(err, errLost) || d.live != 0 {
				t.Errorf("%s, call %d of %d fails: %v, %d files are open", how, at, whole.calls, err, d.live)
			}
		}
	}
}

// TestFilesLeftOut checks that empty files are always skipped, that invalid files are skipped with
// on_error = 'skip', and that missing or forbidden files are never skipped.
func TestFilesLeftOut(t *testing.T) {
	faults := map[string]error{
		"empty":   &connect.Error{Msg: "has nothing", Err: connect.ErrEmpty},
		"damaged": &connect.Error{Msg: "is damaged"}, "missing": &connect.Error{Msg: "is missing", Err: fs.ErrNotExist},
		"forbidden": &connect.Error{Msg: "is forbidden", Err: fs.ErrPermission}, "broken": errLost,
	}
	for _, c := range []struct{ names, onError, want string }{
		{"a empty b", "", "empty: is empty"},
		{"empty a", "null", "empty: is empty"},
		{"a damaged", "", "error: is damaged"},
		{"a damaged", "null", "error: is damaged"},
		{"damaged a empty damaged", "skip", "damaged: was skipped because of on_error = 'skip': is damaged, empty: is empty, damaged: was skipped because of on_error = 'skip': is damaged"},
		{"a missing", "skip", "error: is missing"},
		{"a forbidden", "skip", "error: is forbidden"},
		{"a broken", "skip", "error: lost"},
		{"empty damaged", "skip", "error: has nothing"},
	} {
		d := &disk{}
		src, err := multi.Open(t.Context(), strings.Fields(c.names), connect.Options{OnError: c.onError},
			func(ctx context.Context, name string, o connect.Options) (connect.Source, error) {
				if err := faults[name]; err != nil {
					return nil, err
				}
				return d.open(ctx, name, o)
			})
		got := ""
		if err != nil {
			got = "error: " + err.Error()
		} else {
			got = strings.Join(src.UserNotices(), ", ")
			if err := src.Close(); err != nil {
				t.Error(err)
			}
		}
		if got != c.want || d.live != 0 {
			t.Errorf("%s, on_error = %q: %s, want %s; %d files are open", c.names, c.onError, got, c.want, d.live)
		}
	}
}

// TestFindingsAboutFiles checks that notices are shown for at most three files, and that MayContain
// searches all files.
func TestFindingsAboutFiles(t *testing.T) {
	files, names, live := map[string]string{}, []string{}, 0
	for i := range 6 {
		name := fmt.Sprint(i, ".csv")
		names, files[name] = append(names, name), fmt.Sprintf("%d,%d\n7,8\n", i, 10+i)
	}
	files["1.csv"] = "column0,column1\n1,11\n"
	src, err := multi.Open(t.Context(), names, connect.Options{}, opener(files, &live))
	if err != nil {
		t.Fatal(err)
	}
	var told []string
	for _, n := range src.UserNotices() {
		name, _, _ := strings.Cut(n, ": the first line looks like data")
		told = append(told, name)
	}
	if want := []string{"0.csv", "2.csv", "3.csv"}; !slices.Equal(told, want) {
		t.Errorf("notices of %q, not of %q", told, want)
	}
	for text, want := range map[string]bool{"0,10": true, "column1": false, "1,11": true, "5,15": true, "6,16": false} {
		if found, err := src.MayContain(t.Context(), text); err != nil || found != want {
			t.Errorf("%s is there: %t, %v", text, found, err)
		}
	}
	if err := src.Close(); err != nil || live != 0 {
		t.Errorf("%v, %d files are open", err, live)
	}
}

// TestSearchBesideEmptyFile checks that MayContain continues past a skipped file.
func TestSearchBesideEmptyFile(t *testing.T) {
	live := 0
	src, err := multi.Open(t.Context(), []string{"empty", "1.csv"}, connect.Options{},
		func(ctx context.Context, name string, o connect.Options) (connect.Source, error) {
			if name == "empty" {
				return nil, &connect.Error{Msg: "has nothing", Err: connect.ErrEmpty}
			}
			return opener(map[string]string{name: "a\nx\n"}, &live)(ctx, name, o)
		})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	if found, err := src.MayContain(t.Context(), "x"); !found || err != nil {
		t.Error(found, err)
	}
}

// TestFailedFileInFolder checks that a PartitionedSource propagates a file's error.
func TestFailedFileInFolder(t *testing.T) {
	names := []string{"n=1/a"}
	src, err := multi.Open(t.Context(), names, connect.Options{}, (&disk{}).open)
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	if _, err := multi.WithFolders(src, names, []string{"n"}, nil).Open(t.Context(), connect.Split{File: names[0]},
		connect.Scan{}); !errors.Is(err, errors.ErrUnsupported) {
		t.Error(err)
	}
}

// withdrawals records the splits that will not be counted. It implements connect.Counts.
type withdrawals struct {
	connect.Counts
	splits []int
}

func (w *withdrawals) Withdraw(split int) { w.splits = append(w.splits, split) }

// TestCountOfFailedFile checks that a split is withdrawn if its file cannot be opened. Otherwise,
// readers of later splits would wait forever for its counts.
func TestCountOfFailedFile(t *testing.T) {
	schema := types.Schema{{Name: "x", Type: types.INT}}
	src, err := multi.OpenWithMetadata(t.Context(), schema, []string{"a"},
		[]*multi.FileMetadata{{HasTableColumns: true}}, connect.Options{}, (&disk{at: 1}).open)
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	split, counts := connect.Split{Ordinal: 3, File: "a"}, &withdrawals{}
	src.CountSplit(t.Context(), split, connect.Scan{}, false) // this does nothing unless Scan.Counts is set
	if src.CountSplit(t.Context(), split, connect.Scan{Counts: counts}, false); !slices.Equal(counts.splits, []int{3}) {
		t.Errorf("withdrawn: %v", counts.splits)
	}
}

func TestUnknownErrorPolicy(t *testing.T) {
	_, err := multi.Open(t.Context(), []string{"a"}, connect.Options{OnError: "other"}, (&disk{}).open)
	if err == nil || !strings.Contains(err.Error(), "on_error = 'other'") {
		t.Error(err)
	}
}
