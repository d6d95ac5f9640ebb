package formats_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// TestRefusedTargets tries to write files with invalid options. Every way of writing must report
// the reason and leave no file open.
func TestRefusedTargets(t *testing.T) {
	twice := types.Schema{smallSchema[0], smallSchema[0]}
	alone := func(p *memoryPlace, schema types.Schema, o connect.Options) error {
		_, err := formats.NewSink(p, "dir/t", "shown", schema, o)
		return err
	}
	together := func(sharing connect.Sharing) func(*memoryPlace, types.Schema, connect.Options) error {
		return func(p *memoryPlace, schema types.Schema, o connect.Options) error {
			all, err := formats.NewJoint(p, "dir/t", "shown", schema, o, sharing, []int{0})
			if err != nil {
				return err
			}
			cols := smallColumns(t)
			defer release(cols)
			task, err := all.Task(0)
			if err == nil {
				err = task.Write(cols, cols[0].Len(), 0)
			}
			return errors.Join(err, all.Abort())
		}
	}
	check := func(_ *memoryPlace, schema types.Schema, o connect.Options) error {
		return formats.CheckSink("shown", schema, o)
	}
	for i, c := range []struct {
		begin   func(*memoryPlace, types.Schema, connect.Options) error
		schema  types.Schema
		options connect.Options
		want    string
	}{
		{alone, smallSchema, connect.Options{Format: "parquet", Mode: "append"},
			"a parquet file cannot be appended to"},
		{alone, twice, connect.Options{Format: "parquet"}, "duplicate column names"},
		{check, smallSchema, connect.Options{Format: "other"}, "other"},
		{together(connect.BySplit), smallSchema, connect.Options{Format: "csv", Mode: "other"}, "mode = 'other'"},
		{together(connect.BySplit), smallSchema, connect.Options{Format: "text"}, "exactly one STRING column"},
		{together(connect.InFolder), smallSchema, connect.Options{Format: "text"}, "exactly one STRING column"},
		{together(connect.InFolder), twice, connect.Options{Format: "parquet"}, "duplicate column names"},
	} {
		p := &memoryPlace{files: map[int64]*memoryTarget{}}
		if err := c.begin(p, c.schema, c.options); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%d: %v, want %s", i, err, c.want)
		}
		for _, f := range p.files {
			if !f.aborted {
				t.Errorf("%d: a file is left", i)
			}
		}
	}
}

// TestRowEndsWithWrongOptions checks that the options of a growing file are validated before it is
// searched for rows.
func TestRowEndsWithWrongOptions(t *testing.T) {
	long := "ab"
	for want, o := range map[string]connect.Options{
		"'other'": {Format: "other"}, "delimiter = 'ab'": {Format: "csv", Delimiter: &long},
	} {
		if to, err := formats.WholeRowsEnd(t.Context(), conntest.File{Data: []byte(small)}, 0, 0, "shown",
			o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("up to %d, %v, want %s", to, err, want)
		}
	}
}
