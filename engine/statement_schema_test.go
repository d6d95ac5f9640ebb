package engine_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

func TestSchema(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.csv", []byte("n,s\n1,x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: t.TempDir()}})
	defer func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	}()
	s := e.NewSession(nil)
	for text, want := range map[string]string{
		"FROM './a.csv'":                                        "n INT, s STRING",
		"SELECT n * 1.5 AS x FROM './a.csv'":                    "x DECIMAL(21,1)",
		"FROM './a.csv' FOLLOW":                                 "n INT, s STRING",
		"FROM './a.csv' INTO 'b.csv'":                           "",
		"CREATE TABLE b AS SELECT 1 AS x":                       "",
		"SET parallelism = 1":                                   "",
		"LET x = (FROM './a.csv'); FROM x LIMIT 1":              "n INT, s STRING",
		"FROM './a.csv' TRANSFORM n INTO 'b.csv'; FROM 'b.csv'": "n INT",
		"EXPLAIN FROM './a.csv'":                                "plan STRING",
		"DESCRIBE './a.csv'":                                    "column_name STRING, column_type STRING",
		"SHOW FILES":                                            "name STRING, bytes INT, blocks INT, created TIMESTAMP, modified TIMESTAMP",
		"FROM './a.csv' TRANSFORM m":                            `column "m" does not exist in a.csv`,
		"FROM x":                                                "x",
	} {
		schema, err := s.Schema(t.Context(), text)
		var got []string
		for _, f := range schema {
			got = append(got, f.Name+" "+f.Type.String())
		}
		if err != nil {
			got = append(got, err.Error())
		}
		if told := strings.Join(got, ", "); told != want && (err == nil || !strings.Contains(told, want)) {
			t.Errorf("%s: %s", text, told)
		}
	}
	if files, err := e.Files(t.Context(), ""); len(files) > 0 || err != nil {
		t.Errorf("%v, %v", files, err)
	}
}

// If a listing fails, Schema returns the error instead of reporting a statement without rows.
func TestSchemaOfBrokenStore(t *testing.T) {
	e := engine.New(engine.Config{Files: sdfs.NewStore(broken{}, sdfs.BlockSizes{Block: 1 << 20, Small: 1 << 10})})
	if got, err := e.NewSession(nil).Schema(t.Context(), "SHOW FILES"); !errors.Is(err, errBroken) {
		t.Errorf("%v, %v", got, err)
	}
}
