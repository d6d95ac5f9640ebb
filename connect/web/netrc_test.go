package web

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect/external"
)

func TestParseNetrc(t *testing.T) {
	for text, want := range map[string][]netrcLogin{
		"": nil,
		"machine a.example login anna password x\nmachine b.example\n  login ben\n  password y z\n": {{"a.example",
			"anna", "x"}, {"b.example", "ben", "y"}},
		"default login any password p\nmachine a login b password c": {{"a", "b", "c"},
			{"", "any", "p"}},
		"machine a login": {{"a", "", ""}},
		"machine a login b macdef init\r\nlogin x\r\n\r\nmachine c":      {{"a", "b", ""}, {"c", "", ""}},
		"# default login\nmachine a account login password #1 # login x": {{"a", "", "#1"}},
		`machine a login "b c" password "d\"\\ e"`:                       {{"a", "b c", `d"\ e`}},
		"login lost machine": nil,
		"default":            {{}},
	} {
		if got := parseNetrc(text); !slices.Equal(got, want) {
			t.Errorf("%q: %v", text, got)
		}
	}
}

func TestLoginOfNetrc(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name, password, _ := r.BasicAuth(); name != "anna" || password != "s3cret" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer s.Close()
	home := t.TempDir()
	if err := os.WriteFile(filepath.Join(home, ".netrc"), []byte("machine 127.0.0.1 login anna password s3cret"),
		0o600); err != nil {
		t.Fatal(err)
	}
	getenv := func(name string) string { return map[string]string{"HOME": home}[name] }
	if _, err := newClient(external.Access{Getenv: getenv}).Open(t.Context(), s.URL, ""); err != nil {
		t.Error(err)
	}
	if _, err := newClient(external.Access{Getenv: getenv}).Open(t.Context(),
		strings.Replace(s.URL, "//", "//ben:wrong@", 1), ""); err == nil {
		t.Error("the address's own name was passed over")
	}
}
