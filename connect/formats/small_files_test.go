package formats_test

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/write"
	"github.com/rainsql/rainsql/expr/types"
)

// zipOf builds an archive from alternating file names and contents.
func zipOf(t *testing.T, files ...string) string {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for i := 0; i < len(files); i += 2 {
		w, err := z.Create(files[i])
		if err == nil {
			_, err = w.Write([]byte(files[i+1]))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// packed compresses each part separately and concatenates the results.
func packed(t *testing.T, kind string, parts ...string) string {
	t.Helper()
	var b bytes.Buffer
	for _, part := range parts {
		out, err := compress.Create(write.StreamOutput{Writer: &b}, kind)
		if err == nil {
			_, err = out.Write([]byte(part))
		}
		if err := errors.Join(err, out.Commit()); err != nil {
			t.Fatal(err)
		}
	}
	return b.String()
}

const (
	small = "a,b\n1,x\n2,y\n"
	// These constants hold the same table, compressed by bzip2 (as two streams) and by xz.
	bzip2Table = "BZh91AY&SY\x03C:\xe0\x00\x00\x01Q\x00\x00\x10\x00\x040\x00 \x00!\x9ah3M\x17<]\xc9\x14\xe1B@\r\x0c\xeb\x80BZh91AY&SY,|:R\x00\x00\x02X\x80\x00\x10\x00\x040\x00\x00` \x00!\xa6\x99\xa0\xc0\x02\x95\x0b\x0b\xb9\"\x9c(H\x16>\x1d)\x00"
	xzTable    = "\xfd7zXZ\x00\x00\x04\xe6\xd6\xb4F\x02\x00!\x01\x16\x00\x00\x00t/\xe5\xa3\x01\x00\x0ba,b\n1,x\n2,y\n\x00L\xe0\xb7n]\x13!s\x00\x01$\x0c\xa6\x18\xd8\xd8\x1f\xb6\xf3}\x01\x00\x00\x00\x00\x04YZ"
	mark       = "\uFEFF"
)

// smallSchema is the schema of the small test files.
var smallSchema = types.Schema{{Name: "a", Type: types.INT}, {Name: "b", Type: types.STRING}}

// looks lists several ways to read a test file, each with its expected result. The file has the
// rows (1, x) and (2, y).
var looks = []struct {
	name    string
	options connect.Options
	look    func(ctx context.Context, src connect.Source, alloc memory.Allocator) (any, error)
	want    any
}{
	{"rows", connect.Options{}, readAll, "a b [[1 x] [2 y]]"},
	{"columns by all rows", connect.Options{PlanningNotes: connect.PlanningNotes{SampleAllRows: true}},
		func(_ context.Context, src connect.Source, _ memory.Allocator) (any, error) {
			return fmt.Sprint(src.Schema()), nil
		}, fmt.Sprint(smallSchema)},
	{"rows without errors", connect.Options{OnError: "skip"}, readAll, "a b [[1 x] [2 y]]"},
	{"rows of other types", connect.Options{Columns: types.Schema{{Name: "a", Type: types.FLOAT}}}, readAll,
		"a b [[1.0 x] [2.0 y]]"},
	{"number of rows", connect.Options{},
		func(_ context.Context, src connect.Source, alloc memory.Allocator) (any, error) {
			got, err := conntest.Scan(src, 7, connect.Scan{Count: true, Alloc: alloc})
			return got.Count, err
		}, 2},
	{"names of files", connect.Options{},
		func(_ context.Context, src connect.Source, alloc memory.Allocator) (any, error) {
			got, err := conntest.Read(src, 7, alloc,
				[]connect.Column{{Index: 1}, {Index: -1, Pseudo: connect.PseudoFile}}, 0)
			return fmt.Sprint(got.Rows), err
		}, "[[x t] [y t]]"},
	{"a text", connect.Options{}, func(ctx context.Context, src connect.Source, _ memory.Allocator) (any, error) {
		return src.(interface {
			MayContain(ctx context.Context, text string) (bool, error)
		}).MayContain(ctx, "y")
	}, true},
}

func readAll(_ context.Context, src connect.Source, alloc memory.Allocator) (any, error) {
	got, err := conntest.Read(src, 7, alloc, conntest.Columns(src), 1)
	return strings.Join(src.Schema().Names(), " ") + " " + fmt.Sprint(got.Rows), err
}

// TestSmallFiles reads files that have various prefixes and wrappers around their rows. It reads
// each file normally, and then with each disk read failing in turn, either once or permanently.
// Every attempt must return an error or the complete result.
func TestSmallFiles(t *testing.T) {
	sheet := zipOf(t,
		"xl/workbook.xml", `<workbook xmlns:r="http://schemas.openxmlformats.org/officeDocument/2006/relationships"><sheets><sheet name="One" r:id="r"/></sheets></workbook>`,
		"xl/_rels/workbook.xml.rels", `<Relationships><Relationship Id="r" Target="worksheets/sheet1.xml"/></Relationships>`,
		"xl/worksheets/sheet1.xml", `<worksheet><sheetData><row><c t="str"><v>a</v></c><c t="str"><v>b</v></c></row><row><c><v>1</v></c><c t="str"><v>x</v></c></row><row><c><v>2</v></c><c t="str"><v>y</v></c></row></sheetData></worksheet>`)
	objects := []string{`{"a": 1, "b": "x"}`, `{"a": 2, "b": "y"}`}
	yes := true
	for i, f := range []struct{ format, text string }{
		{"csv", small}, {"csv", mark + small}, {"csv", string(encoded(small, "utf-16le"))},
		{"csv", string(encoded(small, "utf-16be"))}, {"csv", "sep=;\r\na;b\r\n1;x\r\n2;y"},
		{"csv", "Report\n\na,b\n1,x\n# none\n2,y\n"}, {"csv", "a,b\r1,x\r2,y\r"}, {"tsv", "a\tb\n1\t\"x\"\n2\ty\n"},
		{"csv", "a, b\n1, x\n2, y\n"}, {"csv", "'a','b'\n'1','x'\n'2','y'\n"},
		{"json", mark + "[" + objects[0] + ",\n" + objects[1] + "]"}, {"json", objects[0] + objects[1]},
		{"json", mark + strings.Join(objects, "\n")}, {"json", `[["a", "b"], [1, "x"], [2, "y"]]`},
		{"jsonl", strings.Join(objects, "\n")}, {"jsonl", mark + strings.Join(objects, "\r\n") + "\r\n"},
		{"jsonl", "[\"a\", \"b\"]\n[1, \"x\"]\n[2, \"y\"]\n"},
		{"logfmt", "a=1 b=x\na=2 b=\"y\"\n"}, {"xlsx", sheet},
		{"csv.gz", packed(t, compress.Gzip, "a,b\n", "1,x\n2", ",y\n")},
		{"csv.gz", packed(t, compress.Gzip, mark+small) + "\x00\x00"},
		{"csv.zst", packed(t, compress.Zstd, "a,b\n", "1,x\n2", ",y\n")},
		{"jsonl.gz", packed(t, compress.Gzip, mark+objects[0], "\n"+objects[1])}, {"csv.bz2", bzip2Table},
		{"csv.xz", xzTable},
		{"csv.zip", zipOf(t, "docs/", "", "t.csv", small, "read.me", "about it", "__MACOSX/t.csv", "?", ".t.csv", "?")},
		{"jsonl.zip", zipOf(t, "only", strings.Join(objects, "\n"))},
	} {
		for k, l := range looks {
			l.options.Format = f.format
			if strings.HasPrefix(f.text, "[[") || strings.HasPrefix(f.text, `["`) {
				l.options.Header = &yes
			}
			look := func(in *failing) (any, error) {
				alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
				defer alloc.AssertSize(t, 0)
				in.File = conntest.File{Data: []byte(f.text)}
				src, err := formats.Open(t.Context(), in, "t", "t", l.options)
				if err != nil {
					return nil, err
				}
				found, err := l.look(t.Context(), src, alloc)
				return found, errors.Join(err, src.Close())
			}
			whole := &failing{}
			if found, err := look(whole); err != nil || found != l.want {
				t.Errorf("%s of %s %.40q: %v, %v", l.name, f.format, f.text, found, err)
			}
			for at := 1; at <= whole.calls; at++ {
				in := &failing{at: at, lasting: (at+i+k)%2 == 0}
				if found, err := look(in); !errors.Is(err, syscall.EIO) && (err != nil || found != l.want) {
					t.Errorf("%s of %s %.40q, read %d of %d fails, all behind it too: %t: %v, %v",
						l.name, f.format, f.text, in.at, whole.calls, in.lasting, found, err)
				}
			}
		}
	}
}
