package kafka

import (
	"strings"
	"testing"
)

// FuzzProperties checks that the password property is found regardless of which lines precede it.
func FuzzProperties(f *testing.F) {
	f.Add("# comment\r\nclient.id : a\\\n  b\nsasl.jaas.config=x password='y';", "s3cret=#:")
	f.Fuzz(func(t *testing.T, lines, password string) {
		if password != strings.TrimSpace(password) || strings.ContainsAny(password, "\\\n") {
			return
		}
		got := parseProperties(lines + "\n\nsasl.jaas.config=\nsasl.password=" + password + "\n")["sasl.password"]
		if got != password {
			t.Errorf("got %q, want %q", got, password)
		}
	})
}
