package xlsx_test

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/write"
	"github.com/rainsql/rainsql/connect/xlsx"
	"github.com/rainsql/rainsql/expr/types"
)

func writeStrings(t *testing.T, o connect.Options, values ...string) ([]byte, error) {
	t.Helper()
	builder := array.NewStringViewBuilder(memory.DefaultAllocator)
	builder.AppendValues(values, nil)
	var b bytes.Buffer
	sink, err := xlsx.NewSink(write.StreamOutput{Writer: &b}, "a.xlsx",
		types.Schema{{Name: "s", Type: types.STRING}}, o)
	if err == nil {
		err = sink.Write([]arrow.Array{builder.NewArray()}, len(values))
	}
	if err == nil {
		err = sink.Commit()
	}
	return b.Bytes(), err
}

func TestWrittenTextIsReadBack(t *testing.T) {
	for _, text := range []string{
		"", " a ", "12", "2026-01-05", "=1+1", `<a href="x">&amp;`, "a\r\nb\tc", "\x00\x1f\uffff", "_x0041_",
		"_x0041\x01", "_x005F_x0041_", "😀",
		strings.Repeat("é", 32_767),
	} {
		data, err := writeStrings(t, connect.Options{}, text)
		if err != nil {
			t.Fatal(err)
		}
		if got, notices := readTable(t, data, connect.Options{}); got != "s STRING; 2: "+text || notices != "" {
			t.Errorf("%.40q is read as %.60q %s", text, got, notices)
		}
	}
	data, _ := writeStrings(t, connect.Options{Header: new(false), Sheet: "A & B"}, "x", "y")
	if got, _ := readTable(t, data, connect.Options{Sheet: "A & B"}); got != "column0 STRING; 1: x; 2: y" {
		t.Error(got)
	}
}

func TestLimitsOfWriting(t *testing.T) {
	_, err := writeStrings(t, connect.Options{}, "a", strings.Repeat("😀", 16_384))
	if err == nil || !strings.Contains(err.Error(), `a.xlsx: column "s": a cell can have at most 32767 characters, but A3 would have 32768`) {
		t.Error(err)
	}
	for _, name := range []string{"a/b", "'a", strings.Repeat("x", 32)} {
		if _, err := writeStrings(t, connect.Options{Sheet: name}); err == nil ||
			!strings.Contains(err.Error(), "not a valid sheet name") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if xlsx.Check(make(types.Schema, 16_384), connect.Options{}) != nil ||
		xlsx.Check(make(types.Schema, 16_385), connect.Options{}) == nil {
		t.Error("the limit is not 16,384 columns")
	}
	sink, err := xlsx.NewSink(write.StreamOutput{Writer: io.Discard}, "", nil, connect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := sink.Write(nil, 1_048_575); err != nil {
		t.Error(err)
	}
	if err := sink.Write(nil, 1); err == nil || !strings.Contains(err.Error(), "at most 1048576 rows") ||
		sink.Commit() == nil {
		t.Errorf("one row too many: %v", err)
	}
}
