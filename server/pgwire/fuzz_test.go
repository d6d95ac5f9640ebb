package pgwire

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// FuzzParameter checks that a value of any type and format is either decoded or rejected.
func FuzzParameter(f *testing.F) {
	f.Add(uint32(oidInt4), int16(1), []byte{0, 0, 0, 1})
	f.Add(uint32(oidNumeric), int16(1), []byte("\x00\x02\x00\x00\x00\x00\x00\x02\x00\x01\x13\x88"))
	f.Add(uint32(1007), int16(1), []byte("\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x17\x00\x00\x00\x01\x00\x00\x00\x01\x00\x00\x00\x04\x00\x00\x00\x01"))
	f.Add(uint32(1009), int16(0), []byte(`{a,"b c",NULL}`))
	f.Add(uint32(oidNumeric), int16(0), []byte("-1.50"))
	f.Add(uint32(oidTimestamptz), int16(0), []byte("2026-01-31 +01"))
	f.Add(uint32(oidJSONB), int16(1), []byte("\x01{}"))
	f.Fuzz(func(t *testing.T, oid uint32, format int16, data []byte) {
		p, err := newParameter(oid, format, data)
		if err == nil && p.value != nil && p.value.Value == nil && data != nil &&
			!strings.EqualFold(string(data), "null") {
			t.Errorf("%d, %d: %q became NULL", oid, format, data)
		}
	})
}

// FuzzStatement checks that any text is either planned or rejected.
func FuzzStatement(f *testing.F) {
	for _, text := range []string{
		"SELECT $1, $2 /* $3 */; SELECT 'a;b'", "DECLARE \"c\" BINARY CURSOR WITH HOLD FOR SELECT $1::int",
		"FETCH FORWARD ALL IN c", "MOVE 5 c",
		"COPY (SELECT (1)) TO STDOUT WITH (FORMAT csv, HEADER, FORCE_QUOTE (a, b))",
		"COPY t (a) FROM STDIN CSV NULL AS 'x'", "SET TIME ZONE INTERVAL '+02:00' HOUR TO MINUTE",
		"SET LOCAL a.b TO 1, 2", "PREPARE p (numeric(10, 2), int[]) AS SELECT 1",
		"BEGIN ISOLATION LEVEL READ COMMITTED, READ ONLY", "ROLLBACK TO SAVEPOINT x", "SHOW ALL", "EXECUTE p (1, 'x')",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c := &client{
			connection: &connection{ctx: t.Context()}, statements: map[string]*prepared{"p": {}},
			portals: map[string]*portal{}, settings: settings{}, tx: transaction{status: 'I'},
		}
		list, err := splitStatements(text, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, st := range list {
			p, err := c.plan(&words{statement: st})
			if err != nil {
				if known := explain(err, nil); known.position > len(text)+1 {
					t.Errorf("%q: an error at %d", text, known.position)
				}
				continue
			}
			if p.text != nil && p.text.position(len(p.text.sql)) > len(text)+1 {
				t.Errorf("%q: it ends at %d", text, p.text.position(len(p.text.sql)))
			}
		}
	})
}

// FuzzCopyRows checks that COPY data in any format is either parsed or rejected.
func FuzzCopyRows(f *testing.F) {
	f.Add(0, "1\ta\\tb\t\\N\n\\.\n")
	f.Add(1, "a,b\r\n\"x\"\"\",\n")
	f.Add(2, binaryHeader+"\x00\x01\x00\x00\x00\x01a\xff\xff")
	f.Fuzz(func(t *testing.T, format int, text string) {
		o := copyOptions{format: []string{"text", "csv", "binary"}[uint(format)%3], header: format%2 == 1}
		if err := o.complete(&words{}); err != nil {
			o.header = false
			if err := o.complete(&words{}); err != nil {
				t.Fatal(err)
			}
		}
		read := o.reader(strings.NewReader(text))
		column, err := newCopyColumn(types.Field{Name: "x", Type: types.INT}, o.format == "binary", "UTC")
		if err != nil {
			t.Fatal(err)
		}
		defer column.close()
		for {
			fields, err := read()
			if err != nil {
				break
			}
			if len(fields) > len(text)+1 {
				t.Fatalf("%q has %d fields", text, len(fields))
			}
			_ = addRow([]*copyColumn{column}, fields) // most rows are invalid
		}
		if values, err := column.take(); err == nil {
			values.Release()
		}
	})
}
