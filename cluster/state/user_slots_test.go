package state

import "testing"

func TestUserSlots(t *testing.T) {
	s := New()
	s.tokens = s.tokens.With([]byte("bob"), Token{Name: "bob", Role: "read"})
	s.tokens = s.tokens.With([]byte("eve"), Token{Name: "eve", Role: "write"})
	for _, c := range []struct {
		value                   string
		ann, bob, eve, nameless int
	}{
		{"8", 8, 8, 8, 8},
		{" 8, ann = 16,read=4", 16, 4, 8, 8},
		{"read=4,bob=1", 0, 1, 0, 0},
	} {
		e, err := ChangeSetting(UserSlotsSetting, c.value)
		if err != nil {
			t.Fatal(err)
		}
		s.settings = s.settings.With([]byte(e.Name), e.Value)
		if a, b, x, y := s.UserSlots("ann"), s.UserSlots("bob"), s.UserSlots("eve"), s.UserSlots(""); a != c.ann ||
			b != c.bob || x != c.eve || y != c.nameless {
			t.Errorf("%q: %d %d %d %d", c.value, a, b, x, y)
		}
	}
	for _, wrong := range []string{"", "0", "-1", "many", "ann", "ann=", "=4", "4,", "ann=4=5"} {
		if _, err := ChangeSetting(UserSlotsSetting, wrong); err == nil {
			t.Errorf("%q is taken", wrong)
		}
	}
}
