package partition

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

var errFile = errors.New("this file fails")

// partFile records the rows of one file. Its fails field names the method that should return an
// error.
type partFile struct {
	rows  []int64
	fails string
	ended string
}

func (f *partFile) Write(cols []arrow.Array, rows int) error {
	if f.fails == "write" {
		return errFile
	}
	if cols[0].Len() != rows {
		return errors.New("the columns have other rows")
	}
	f.rows = append(f.rows, cols[0].(*array.Int64).Int64Values()...)
	return nil
}

func (f *partFile) Commit() error {
	if f.fails == "commit" {
		return errFile
	}
	f.ended = "committed"
	return nil
}

func (f *partFile) Abort() error {
	if f.ended == "" {
		f.ended = "aborted"
	}
	if f.fails == "abort" {
		return errFile
	}
	return nil
}

func (f *partFile) Bytes() int64 { return int64(8 * len(f.rows)) }

// TestFilesOfSink writes rows to three partitions, with an additional existing file that receives
// no rows. The sink must report a failure in any of the files.
func TestFilesOfSink(t *testing.T) {
	schema := types.Schema{{Name: "n", Type: types.INT}, {Name: "k", Type: types.STRING}}
	var cols []arrow.Array
	for i, text := range []string{"[1, 2, 3, 4, 5]", `["a", "b", "a", null, "b"]`} {
		col, _, err := array.FromJSON(memory.DefaultAllocator, schema[i].Type.Arrow(), strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		cols = append(cols, col)
	}
	for _, at := range []string{"", "a", "b", "old"} {
		for _, fails := range []string{"open", "write", "commit", "abort"} {
			files := map[string]*partFile{}
			s, err := New("{k}.x", []string{"k"}, schema, []string{"old.x", "a.x"},
				func(path string) (connect.Sink, error) {
					f := &partFile{}
					if path == at+".x" {
						f.fails = fails
					}
					if f.fails == "open" {
						return nil, errFile
					}
					if files[path] != nil {
						t.Errorf("%s is opened twice", path)
					}
					files[path] = f
					return f, nil
				})
			if err == nil {
				err = errors.Join(s.Write(cols, 5), s.Write(cols, 5))
			}
			if err == nil && fails != "abort" {
				err = s.Commit()
			} else if s != nil {
				err = errors.Join(err, s.Abort())
			}
			if at != "" && (fails != "write" || at != "old") {
				if !errors.Is(err, errFile) {
					t.Errorf("%s of %s fails: %v", fails, at, err)
				}
				if fails == "open" && slices.ContainsFunc([]string{"old.x", "a.x"}, func(name string) bool {
					return files[name] != nil && files[name].ended != "aborted"
				}) {
					t.Errorf("%s cannot be opened, and others are not given up", at)
				}
				continue
			}
			if err != nil || s.Bytes() != 80 || !slices.Equal(files["a.x"].rows, []int64{1, 3, 1, 3}) ||
				!slices.Equal(files["b.x"].rows, []int64{2, 5, 2, 5}) || len(files["old.x"].rows) > 0 ||
				len(files) != 4 {
				t.Errorf("%d files, %d bytes, %v", len(files), s.Bytes(), err)
			}
			for name, f := range files {
				if want := map[bool]string{true: "aborted", false: "committed"}[fails == "abort"]; f.ended != want {
					t.Errorf("%s returns %s, not %s", name, f.ended, want)
				}
			}
		}
	}
}
