package json_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/expr/types"
)

// events generates rows that contain objects and lists of objects.
func events(rows int) []byte {
	var b bytes.Buffer
	for i := range rows {
		fmt.Fprintf(&b, `{"id":"%d","type":"PushEvent","actor":{"id":%[1]d,"login":"user%[1]d","gravatar_id":"","url":"https://api.example.com/users/user%[1]d"},`+
			`"repo":{"id":%d,"name":"team/project%[2]d","url":"https://api.example.com/repos/team/project%[2]d"},"payload":{"push_id":%[1]d,"size":%d,"commits":[`, i, i%1000, i%4)
		for c := range i % 4 {
			if c > 0 {
				b.WriteByte(',')
			}
			fmt.Fprintf(&b, `{"sha":"16419f828b9d2434e465e150bd9c66b3ad3c2d6d","author":{"email":"user%d@example.com","name":"user%[1]d"},`+
				`"message":"fix the parser\n\nfor naïve readers of \"docs\"","distinct":true,"url":"https://api.example.com/repos/commits/%[1]d"}`, i)
		}
		b.WriteString(`]},"public":true,"created_at":"2026-01-31T10:00:00Z"}` + "\n")
	}
	return b.Bytes()
}

// BenchmarkEvents reads selected fields of the events, and whole events.
func BenchmarkEvents(b *testing.B) {
	data := events(20_000)
	src, err := json.Open(b.Context(), conntest.File{Data: data}, "t", "jsonl", connect.Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer src.Close()
	payload, _, _ := src.Schema().Index("payload")
	names := types.ListOf(types.StructOf(types.Field{
		Name: "author", Type: types.StructOf(types.Field{Name: "name", Type: types.STRING}),
	}))
	for _, bench := range []struct {
		name string
		cols []connect.Column
	}{
		{"count", nil},
		{"type", []connect.Column{{Index: 1}}},
		{"fields", []connect.Column{{Index: 2, Path: []string{"login"}}, {Index: 3, Path: []string{"name"}}}},
		{"structs", []connect.Column{{Index: 2, Type: one("login")}, {Index: 3, Type: one("name")}}},
		{"list", []connect.Column{{Index: payload, Path: []string{"commits"}, Type: &names}}},
		{"json", []connect.Column{{Index: payload, Type: &types.JSON}}},
		{"all", conntest.Columns(src)},
	} {
		b.Run(bench.name, func(b *testing.B) {
			b.SetBytes(int64(len(data)))
			for b.Loop() {
				if _, err := readAll(b, src, bench.cols); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// one returns a STRUCT type with a single STRING field.
func one(name string) *types.Type {
	t := types.StructOf(types.Field{Name: name, Type: types.STRING})
	return &t
}

// BenchmarkOpen measures schema inference from the sampled rows.
func BenchmarkOpen(b *testing.B) {
	data := events(20_480)
	b.SetBytes(int64(len(data)))
	for b.Loop() {
		src, err := json.Open(b.Context(), conntest.File{Data: data}, "t", "jsonl", connect.Options{})
		if err != nil {
			b.Fatal(err)
		}
		src.Close()
	}
}

func readAll(b *testing.B, src connect.Source, cols []connect.Column) (rows int, err error) {
	splits, err := src.Splits(0)
	if err != nil {
		return 0, err
	}
	for _, s := range splits {
		r, err := src.Open(b.Context(), s, connect.Scan{Columns: cols, Alloc: memory.DefaultAllocator})
		if err != nil {
			return 0, err
		}
		for {
			batch, err := r.Next()
			if err != nil {
				break
			}
			rows += batch.Rows
			batch.Release()
		}
		r.Close()
	}
	return rows, nil
}
