package follow

import (
	"slices"
	"testing"
)

func TestRotatedNames(t *testing.T) {
	for name, want := range map[string][2]string{
		"app.log":                          {"app.log", ""},
		"app.log.1":                        {"app.log", "1"},
		"/x.1/app.log.12.gz":               {"/x.1/app.log", "12"},
		"app.log-20261231":                 {"app.log", "20261231"},
		"app.log.2026-12-31T10:00:00Z.zst": {"app.log", "2026-12-31T10:00:00Z"},
		"app-2026-12-31T10-00-00.123.log":  {"app.log", "2026-12-31T10-00-00.123"},
		"app.log.old":                      {"app.log", "1"},
		"worker-12.log":                    {"worker-12.log", ""},
		"app-.log--20261231":               {"app-.log-", "20261231"},
		"app.":                             {"app.", ""},
		"7.log":                            {"7.log", ""},
		"/1":                               {"/1", ""},
		"/pods/.5":                         {"/pods/.5", ""},
		".5":                               {".5", ""},
		"-20261231.gz":                     {"-20261231", ""},
		"":                                 {"", ""},
	} {
		if stem, number := splitRotatedName(name); stem != want[0] || number != want[1] {
			t.Errorf("%q: %q %q", name, stem, number)
		}
	}
}

func TestOlderNamesComeFirst(t *testing.T) {
	want := []string{
		"a.log.10", "a.log.9", "a.log.1", "a.log", "b.log-20261230", "b.log-20261231", "b.log.2", "b.log", "c",
	}
	got := slices.Clone(want)
	slices.Sort(got)
	slices.SortFunc(got, ByAge)
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}
