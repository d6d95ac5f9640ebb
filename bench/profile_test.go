package bench

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

var queryDir = flag.String("query-dir", "", "run the queries in DIR/queries with DIR as the current directory")

// BenchmarkQueryDirectory runs a directory of SQL files. make pgo-profile uses it to record the
// profile for profile-guided optimization.
func BenchmarkQueryDirectory(b *testing.B) {
	if *queryDir == "" {
		b.Skip("needs -query-dir")
	}
	b.Chdir(*queryDir)
	files, err := filepath.Glob("queries/*.sql")
	if err != nil || len(files) == 0 {
		b.Fatalf("no queries in %s: %v", *queryDir, err)
	}
	for b.Loop() {
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err == nil {
				_, err = enginetest.Run(b, engine.Config{}, nil, file, string(text))
			}
			if err != nil {
				b.Fatal(err)
			}
		}
	}
}
