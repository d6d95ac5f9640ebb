package text

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

// randomJSON returns a random JSON value.
func randomJSON(r *rand.Rand, depth int) string {
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	blank := func() string { return pick("", "", "", " ", "\n", "\t\r") }
	text := func() string {
		var b strings.Builder
		for range r.IntN(4) {
			b.WriteString(pick("a", "ä", "😀", " ", "]", "'", `\"`, `\\`, `\/`, `\b\f\n\r\t`, `\u00e4`, `\u001F`,
				`\u0022`, `\u005c`, `\uD83D\uDE00`, `\ud83d`, `\ude00`, `\ud83d\n`, `\ud83d\u0041`))
		}
		return `"` + b.String() + `"`
	}
	switch n := r.IntN(7); {
	case n == 0 && depth > 0, n == 1 && depth > 0:
		var parts []string
		for range r.IntN(3) {
			part := blank() + randomJSON(r, depth-1) + blank()
			if n == 0 {
				part = blank() + text() + blank() + ":" + part
			}
			parts = append(parts, part)
		}
		all := strings.Join(parts, ",")
		if len(parts) == 0 {
			all = blank()
		}
		return []string{"{", "["}[n] + all + []string{"}", "]"}[n]
	case n < 4:
		return text()
	case n == 4:
		return pick("true", "false", "null")
	}
	return pick("", "-") + pick("0", "7", "10", "123456789012345678901") + pick("", "", ".0", ".25") +
		pick("", "", "e5", "E-05", "e+1")
}

// TestJSONLikeThePackage compares validation and decoding with encoding/json.
func TestJSONLikeThePackage(t *testing.T) {
	const changes = "\"\\{}[]:,0.eE-+u \n\x01x"
	r := rand.New(rand.NewPCG(1, 2))
	valid, damaged := 0, 0
	for range 20_000 {
		s := []byte(randomJSON(r, 3))
		if r.IntN(2) == 0 && len(s) > 0 {
			at := r.IntN(len(s))
			s = append(s[:at:at], s[min(len(s), at+r.IntN(3)):]...)
			if r.IntN(2) == 0 {
				at = r.IntN(len(s) + 1)
				s = append(append(s[:at:at], changes[r.IntN(len(changes))]), s[at:]...)
			}
		}
		s = bytes.ToValidUTF8(s, []byte("?"))
		v, wrong := TrimJSON(s)
		if json.Valid(s) != (v != nil) {
			t.Fatalf("%q: valid is %v, wrong at %d", s, json.Valid(s), wrong)
		}
		if v == nil {
			damaged++
			continue
		}
		valid++
		var small bytes.Buffer
		if err := json.Compact(&small, s); err != nil {
			t.Fatal(err)
		}
		if got := AppendMinifiedJSON(nil, v); !bytes.Equal(got, small.Bytes()) {
			t.Fatalf("%q without blanks: %q", s, got)
		}
		var want, held any
		if err := json.Unmarshal(s, &want); err != nil {
			continue // skip input that contains a number too large for float64
		}
		kept := AppendHeldJSON(nil, v)
		if err := json.Unmarshal(kept, &held); err != nil || !reflect.DeepEqual(held, want) ||
			!bytes.Equal(AppendHeldJSON(nil, kept), kept) {
			t.Fatalf("%q is held as %q, %v", s, kept, err)
		}
		text, ok := want.(string)
		if !ok {
			continue
		}
		if got := string(AppendJSONPlain(nil, v)); got != text {
			t.Fatalf("%q says %q, not %q", s, got, text)
		}
		var back string
		if err := json.Unmarshal(AppendJSONString(nil, text), &back); err != nil || back != text {
			t.Fatalf("%q in quotes reads back as %q, %v", text, back, err)
		}
	}
	if valid < 5000 || damaged < 3000 {
		t.Errorf("%d valid texts, %d others", valid, damaged)
	}
}
