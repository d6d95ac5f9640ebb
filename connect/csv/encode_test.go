package csv

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// TestNeedsQuotes tries every byte at every position in values of several lengths.
func TestNeedsQuotes(t *testing.T) {
	semicolon, none := ";", ""
	for name, tt := range map[string]struct {
		format  string
		options connect.Options
		quoted  string // the bytes that need quotes
	}{
		"csv":        {"csv", connect.Options{}, "\x00\n\r\","},
		"semicolons": {"csv", connect.Options{Delimiter: &semicolon}, "\x00\n\r\";"},
		"tsv":        {"tsv", connect.Options{}, "\x00\n\r\"\t"},
		"no quotes":  {"tsv", connect.Options{Quote: &none}, "\n\r\t"},
	} {
		e, err := NewEncoder(tt.format, nil, tt.options)
		if err != nil {
			t.Fatal(err)
		}
		for _, length := range []int{1, 8, 19} {
			for at := range length {
				for c := range 256 {
					value := []byte(strings.Repeat("é ~", 9)[:length])
					value[at] = byte(c)
					if got, want := e.needsQuotes(value), strings.IndexByte(tt.quoted, byte(c)) >= 0; got != want {
						t.Fatalf("%s: %q needs quotes: %t", name, value, got)
					}
				}
			}
		}
	}
}
