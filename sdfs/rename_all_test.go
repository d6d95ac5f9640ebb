package sdfs

import (
	"errors"
	"fmt"
	"testing"
)

// TestRenameAll checks that renames are applied in order and atomically.
func TestRenameAll(t *testing.T) {
	s := openTiny(t)
	for _, name := range []string{"a", "b", "c"} {
		if err := s.Append(t.Context(), name, []byte(name)); err != nil {
			t.Fatal(err)
		}
	}
	names := func() (list []string) {
		t.Helper()
		all, err := s.List(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		for _, info := range all {
			list = append(list, info.Name)
		}
		return list
	}
	for _, step := range []struct {
		list []Renaming
		want error
		now  string
	}{
		{[]Renaming{{"a", "d"}, {"b", "c"}}, ErrExists, "[a b c]"},
		{[]Renaming{{"a", "d"}, {"none", "e"}}, ErrNotFound, "[a b c]"},
		{[]Renaming{{"a", "d"}, {"b", "x*"}}, ErrName, "[a b c]"},
		{[]Renaming{{"a", "d"}, {"b", "a"}}, nil, "[a c d]"},
		{nil, nil, "[a c d]"},
	} {
		if err := s.RenameAll(t.Context(), step.list); !errors.Is(err, step.want) {
			t.Errorf("%v: %v", step.list, err)
		}
		if now := fmt.Sprint(names()); now != step.now {
			t.Errorf("%v: %v", step.list, now)
		}
	}
}
