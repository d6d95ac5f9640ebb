package formats_test

import (
	"reflect"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/multi"
	"github.com/rainsql/rainsql/connect/parquet"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

var (
	_ = []connect.Counting{(*scan.Source)(nil), (*multi.Source)(nil), (*multi.PartitionedSource)(nil)} //nolint:staticcheck // deprecated on purpose
	_ = []connect.Figures{(*parquet.Source)(nil)}                                                      //nolint:staticcheck // deprecated on purpose
)

func TestDeprecatedOptions(t *testing.T) {
	known, declared := types.Schema{{Name: "n", Type: types.FLOAT}}, types.Schema{{Name: "m", Type: types.INT}}
	version := new(uint64(3))
	old := connect.Options{
		Fixed: true, Named: true, Plain: true, Whole: true, More: true, //nolint:staticcheck // deprecated on purpose
		Over: version, Like: known, Said: declared, //nolint:staticcheck // deprecated on purpose
	}
	want := connect.Options{PlanningNotes: connect.PlanningNotes{
		FixedColumns: true, FormatFromName: true, UsualLayout: true, SampleAllRows: true, HasOtherColumns: true,
		ReplacedVersion: version, KnownColumns: known, DeclaredColumns: declared,
	}}
	if got := old.Normalized(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	like := connect.Options{Like: known} //nolint:staticcheck // deprecated on purpose
	for name, data := range map[string]string{"t.csv": "n\n1\n", "t.jsonl": `{"n":1}`} {
		src, err := formats.Open(t.Context(), conntest.File{Data: []byte(data)}, name, name, like)
		if err != nil {
			t.Fatal(err)
		}
		if got := src.Schema(); !reflect.DeepEqual(got, known) {
			t.Errorf("%s has the columns %v, want %v", name, got, known)
		}
		if err := src.Close(); err != nil {
			t.Error(err)
		}
	}
}
