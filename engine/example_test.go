package engine_test

import (
	"context"
	"fmt"
	"os"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
)

// csvPrinter is an engine.Handler that prints results as CSV.
type csvPrinter struct{}

func (csvPrinter) Rows(schema types.Schema) (connect.Sink, error) {
	return formats.NewWriter(os.Stdout, "csv", schema, connect.Options{})
}

func (csvPrinter) Text(text string) error {
	_, err := fmt.Println(text)
	return err
}

func (csvPrinter) Notice(text string)  { fmt.Fprintln(os.Stderr, text) }
func (csvPrinter) Done(engine.Summary) {}

// This example runs a query with a parameter and prints the result.
func Example() {
	e := engine.New(engine.Config{MemoryLimit: 256 << 20})
	defer e.Close()

	session := e.NewSession(map[string]string{"minimum": "3"})
	const query = `
		SELECT fruit, sum(sold) AS total
		FROM (VALUES ('apple', 3), ('pear', 1), ('apple', 4), ('plum', 5)) AS sales (fruit, sold)
		WHERE sold >= $minimum
		GROUP BY fruit
		ORDER BY total DESC`
	if err := session.Run(context.Background(), "example", query, csvPrinter{}); err != nil {
		fmt.Println(err)
	}
	// Output:
	// fruit,total
	// apple,7
	// plum,5
}
