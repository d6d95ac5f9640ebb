package formats_test

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"golang.org/x/text/encoding/japanese"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// TestEncodingBehindHead reads files that start with ASCII or UTF-8 and switch to another encoding
// much later, using the options that replanning sets. If a disk read fails, either that error or
// the correct rows must be returned.
func TestEncodingBehindHead(t *testing.T) {
	plain := strings.Repeat("nothing but ASCII,1\n", 30_000)
	japaneseRows, err := japanese.ShiftJIS.NewEncoder().String("処理区分,2\n山田太郎,3\n")
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct{ text, want string }{
		"one byte for each character":   {"city,n\n" + plain + "K\xF6ln,2\n", "Köln 2"},
		"several":                       {"city,n\n" + plain + japaneseRows, "山田太郎 3"},
		"UTF-8 and others behind it":    {"cité,n\n" + plain + "Orl\xE9ans,2\n", "Orléans 2"},
		"UTF-8":                         {"city,n\n" + plain + "Orléans,2\n", "Orléans 2"},
		"UTF-8 behind what is no UTF-8": {"city,n\n" + plain + "K\xF6ln,2\nOrléans,3\n", "Orléans 3"},
	} {
		read := func(at int) (calls int, last string, err error) {
			alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
			defer alloc.AssertSize(t, 0)
			in := &failing{File: conntest.File{Data: []byte(tt.text)}, at: at}
			src, err := formats.Open(t.Context(), in, "t.csv", "t.csv", connect.Options{
				PlanningNotes: connect.PlanningNotes{Reading: &connect.Reading{Careful: true}},
			})
			if err != nil {
				return in.calls, "", err
			}
			got, err := conntest.Read(src, 0, alloc, conntest.Columns(src), 0)
			if len(got.Rows) > 0 {
				last = strings.Join(got.Rows[len(got.Rows)-1], " ")
			}
			return in.calls, last, errors.Join(err, src.Close())
		}
		calls, last, err := read(0)
		if err != nil || last != tt.want {
			t.Errorf("%s: %q, %v, want %q", name, last, err, tt.want)
		}
		for at := 1; at <= calls; at++ {
			if _, last, err := read(at); !errors.Is(err, syscall.EIO) && (err != nil || last != tt.want) {
				t.Errorf("%s, read %d of %d fails: %q, %v", name, at, calls, last, err)
			}
		}
	}
}

// TestMarkedUTF16 checks that a byte order mark determines the byte order when the option does not.
func TestMarkedUTF16(t *testing.T) {
	for _, written := range []string{"utf-16le", "utf-16be"} {
		for _, said := range []string{"", "utf-16", written} {
			data := encoded("a,b\n1,é\n", written)
			src, err := formats.Open(t.Context(), conntest.File{Data: data}, "t.csv", "t.csv",
				connect.Options{Encoding: said})
			if err != nil {
				t.Errorf("%s, said to be %q: %v", written, said, err)
				continue
			}
			got, err := conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0)
			if text := fmt.Sprint(src.Schema().Names(), got.Rows); err != nil || text != "[a b] [[1 é]]" {
				t.Errorf("%s, said to be %q: %s, %v", written, said, text, err)
			}
			if err := src.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}
