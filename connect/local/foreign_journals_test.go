package local

import (
	"os"
	"testing"
)

// TestForeignJournals checks that a journal cannot be used to move files that a commit would not
// have created.
func TestForeignJournals(t *testing.T) {
	temporary := ".x.rainsql-" + machineDigits() + "abcd.tmp"
	for _, text := range []string{
		`[{"from":"mine","to":"a"}]`, `[{"from":"../outside","to":"a"}]`, `[{"from":"` + temporary +
			`","to":"../outside"}]`, `[{"from":"../` + temporary + `","to":"a"}]`, `[{"to":"../outside"}]`, `[{`, ``,
	} {
		t.Chdir(t.TempDir())
		if err := os.Mkdir("d", 0o700); err != nil {
			t.Fatal(err)
		}
		files := map[string]string{
			"outside": "1\n", temporary: "2\n", "d/mine": "3\n", "d/a": "4\n", "d/" + temporary: "5\n",
			".outside.append": "6\n",
		}
		for name, content := range files {
			leave(t, name, content)
		}
		leave(t, "d/"+journalName, text)
		var all Transaction
		f, err := all.Open("d/a", "d/a")
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if err := f.Close(); err != nil {
			t.Error(err)
		}
		for name, content := range files {
			holds(t, name, content)
		}
		if _, err := os.Stat("d/" + journalName); err == nil {
			t.Errorf("%s: the journal stays", text)
		}
	}
}
