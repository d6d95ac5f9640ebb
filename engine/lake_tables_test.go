package engine_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLakeTableWarnings(t *testing.T) {
	_, _, e, _ := outside(t)
	for _, base := range []string{"./", "", "s3://b/"} {
		for _, name := range []string{
			"delta/_delta_log/0.json", "delta/a.parquet", "delta/day=1/a.parquet", "delta/Xy/a.parquet",
			"ice/metadata/v1.metadata.json", "ice/data/a.parquet", "ice/data/0101/day=1/a.parquet",
			"plain/metadata/notes.json", "plain/data/a.parquet",
		} {
			check(t, os.MkdirAll(filepath.Dir(name), 0o700))
			wantResult(t, e, "TRANSFORM 1 AS id INTO '"+base+name+"'", "")
		}
		for path, want := range map[string]string{
			"delta/*.parquet": "a Delta Lake table", "delta/**": "a Delta Lake table",
			"delta/day=1/*": "a Delta Lake table",
			"delta/Xy/*":    "a Delta Lake table", "d*/**/*.parquet": "a Delta Lake table",
			"delta": "is a Delta Lake table", "ice": "is an Iceberg table",
			"ice/data/*.parquet": "an Iceberg table", "ice/data/0101/**": "an Iceberg table",
			"plain/**/*.parquet": "", "delta/_delta_log/*.json": "", "delta/a.parquet": "",
		} {
			got := outcome(t, e, "FROM '"+base+path+"' AGGREGATE max(id) AS id")
			if !strings.Contains(got, want) || want == "" && got != "id\n1\n" {
				t.Errorf("%s%s: %q, want %q", base, path, got, want)
			}
		}
	}
}
