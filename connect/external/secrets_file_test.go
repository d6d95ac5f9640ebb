package external

import (
	"os"
	"path/filepath"
	"testing"
)

func TestReadSecrets(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secrets")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("\n# A=comment\nexport A = one \nB=\"two=2\"\nC='three'\r\nD=\"\nE=''\nF='x\"\nG=\nH=\"a\"b\"")
	getenv, err := ReadSecrets(file)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"A": "one", "B": "two=2", "C": "three", "D": `"`, "E": "", "F": `'x"`, "G": "", "H": `a"b`,
		"HOME": "", "# A": "",
	} {
		if got := getenv(name); got != want {
			t.Errorf("%s is %q, not %q", name, got, want)
		}
	}
	for text, line := range map[string]string{"secret": ":1", "A=1\n\n=secret": ":3", " = secret": ":1"} {
		write(text)
		if _, err := ReadSecrets(file); err == nil || err.Error() != file+line+": expected NAME=VALUE" {
			t.Errorf("%q: %v", text, err)
		}
	}
	if _, err := ReadSecrets(file + ".none"); err == nil {
		t.Error("there is no such file")
	}
}
