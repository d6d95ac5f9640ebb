package logictest

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/rainsql/rainsql/engine"
)

// tableInFormats lists the globs for one table in each format. The table is split into several
// small files, so that their dictionaries differ and a filter can exclude a whole file.
var tableInFormats = []string{"./%s-*.parquet", "./%s-*.arrow", "./%s-*.jsonl", "%s/*.parquet"}

var localCSV = regexp.MustCompile(`'\./([a-z]+)\.csv'`)

// TestAnswersInOtherFormats converts the tables to other formats and reruns the queries whose
// results were recorded from DuckDB. Each query uses one format.
func TestAnswersInOtherFormats(t *testing.T) {
	blocks, err := read("testdata/random/sql.test")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	n := 0
	for i := range blocks {
		b := &blocks[i]
		if b.kind == "file" {
			run(t, b)
			name := b.arg[:len(b.arg)-len(".csv")]
			for _, place := range tableInFormats {
				for part, rows := range []string{
					"id % 3 = 1", "id % 3 = 2 AND id < 7", "id % 3 = 0", "id % 3 = 2 AND id >= 7",
				} {
					to := regexp.MustCompile(`\*`).ReplaceAllString(fmt.Sprintf(place, name), fmt.Sprint(part))
					if _, err := execute(t, engine.Config{}, fmt.Sprintf("FROM './%s' FILTER %s INTO '%s'",
						b.arg, rows, to)); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
		if b.kind != "ordered" && b.kind != "rows" {
			continue
		}
		n++
		place := tableInFormats[n%len(tableInFormats)]
		text := localCSV.ReplaceAllStringFunc(b.text, func(path string) string {
			return "'" + fmt.Sprintf(place, localCSV.FindStringSubmatch(path)[1]) + "'"
		})
		got, err := execute(t, engine.Config{Parallelism: 1 + n%3}, text)
		if err == nil {
			err = compare(got, b.want, b.kind == "ordered")
		}
		if err != nil {
			t.Errorf("line %d: %v\n%s--- got\n%s--- want\n%s", b.line, err, text, got, b.want)
		}
	}
	if n < 100 {
		t.Errorf("only %d queries", n)
	}
}
