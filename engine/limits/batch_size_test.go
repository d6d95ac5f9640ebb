package limits_test

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
)

// batchMeter is a handler that records the largest batch of a result.
type batchMeter struct {
	rowCounter
	largest int
}

func (m *batchMeter) Rows(types.Schema) (connect.Sink, error) { return m, nil }

func (m *batchMeter) Write(cols []arrow.Array, rows int) error {
	m.largest = max(m.largest, rows)
	return m.rowCounter.Write(cols, rows)
}

// Batches between operators do not count against any memory limit. Every operator must therefore
// emit fewer rows per batch if the rows are wide.
func TestWideRowsComeInShortBatches(t *testing.T) {
	const rows, columns, most = 2000, 256, 1024
	s := newSession(t, engine.Config{})
	wide := expand("SELECT «value + # AS c#|,» FROM range(2000)", columns)
	if _, err := runScript(t.Context(), s, wide+" INTO 'wide.parquet'; "+wide+" INTO 'wide.csv'; "+wide+
		" INTO 'wide.arrow'"); err != nil {
		t.Fatal(err)
	}
	for name, query := range map[string]string{
		"projection": wide,
		"Parquet":    "FROM 'wide.parquet'",
		"CSV":        "FROM 'wide.csv'",
		"Arrow":      "FROM 'wide.arrow'",
		"sort":       wide + " ORDER BY 1 DESC",
		"top-k":      wide + " ORDER BY 1 DESC LIMIT 2000",
		"aggregate":  expand("SELECT «sum(value + #)|,» FROM range(2000) GROUP BY value", columns),
		"window":     "SELECT *, row_number() OVER (ORDER BY c1 DESC) FROM 'wide.parquet'",
		"join":       "SELECT * FROM range(2000) CROSS JOIN (" + wide + " LIMIT 1)",
		"right join": "SELECT * FROM range(1) RIGHT JOIN 'wide.parquet' ON value = c1",
		"unnest":     "FROM (" + wide + " LIMIT 1) UNNEST range(2000) AS e",
	} {
		var m batchMeter
		if err := s.Run(t.Context(), "q", query, &m); err != nil || m.rows != rows || m.largest > most {
			t.Errorf("%s: %d rows, up to %d in a batch, %.200v; want %d, and at most %d",
				name, m.rows, m.largest, err, rows, most)
		}
	}
}

func TestLongValuesComeInShortBatches(t *testing.T) {
	const rows, most = 2000, 1000 // rows average 8,000 bytes, and a batch should be about 4 MB
	for _, query := range []string{
		"SELECT list(value) OVER (ORDER BY value) FROM range(2000)",
		"SELECT list(value) OVER (ORDER BY value) FROM range(2000) ORDER BY value DESC",
	} {
		var m batchMeter
		if err := newSession(t, engine.Config{}).Run(t.Context(), "q", query, &m); err != nil || m.rows != rows ||
			m.largest > most {
			t.Errorf("%s: %d rows, up to %d in a batch, %v; want %d, and at most %d",
				query, m.rows, m.largest, err, rows, most)
		}
	}
}
