package secrets_test

import (
	"testing"

	"github.com/rainsql/rainsql/internal/secrets"
)

func TestMask(t *testing.T) {
	for text, want := range map[string]string{
		"no address: a@b:c":                              "no address: a@b:c",
		"https://example.org/a.csv?v=1&page=2":           "https://example.org/a.csv?v=1&page=2",
		"FROM 'https://anna:s3c@h/x' t://b:p@c/":         "FROM 'https://anna:***@h/x' t://b:*@c/",
		"postgres://anna@h/db":                           "postgres://anna@h/db",
		"https://ghp_0123456789abcdef0123@h/x":           "https://************************@h/x",
		"https://h/x?a=1&X-Amz-Signature=ab&b=2#c":       "https://h/x?a=1&X-Amz-Signature=**&b=2#c",
		`"path": "https://h/x?a=1\u0026sig=ab\u0026"`:    `"path": "https://h/x?a=1\u0026sig=**\u0026"`,
		"kafka://b:9092/t 'a@b' kafka://b:9092 for a@b":  "kafka://b:9092/t 'a@b' kafka://b:9092 for a@b",
		"'https://h:'||port||'a@b', 'http://h:80','a@b'": "'https://h:'||port||'a@b', 'http://h:80','a@b'",
		"'postgres://u:it''s@h/db/t', 'a@b'":             "'postgres://u:*****@h/db/t', 'a@b'",
		`https://u:it's@h/x kafka://u:a"b@h/t`:           `https://u:****@h/x kafka://u:***@h/t`,
		"postgres://u:a b@h/db postgres://u:a/b?@h/db":   "postgres://u:***@h/db postgres://u:****@h/db",
		`'postgres://h/db/"T"?password=a''b&sslmode=x'`:  `'postgres://h/db/"T"?password=****&sslmode=x'`,
		"s3://bucket/a:b@c/d?":                           "s3://bucket/a:b@c/d?",
	} {
		if got := secrets.Mask(text); got != want {
			t.Errorf("%s:\n%s, want\n%s", text, got, want)
		}
	}
}
