// Package messages corrupts JSON messages to test decoders. It simulates input from a bug, another
// program or a newer release.
package messages

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"
)

// Damage corrupts each part of a message in turn. It tests every nth variant, where n is the step
// argument. The callback must decode a message and encode it again. If the callback accepts a
// message, the round trip must preserve the message. Damage returns the number of rejected and
// accepted variants.
func Damage(t *testing.T, wire []byte, step int, again func([]byte) ([]byte, error)) (refused, taken int) {
	t.Helper()
	in := json.NewDecoder(bytes.NewReader(wire))
	in.UseNumber()
	message := []any{nil}
	if err := in.Decode(&message[0]); err != nil {
		t.Fatal(err)
	}
	n := 0
	eachDamage(message, func(where string) {
		if n++; n%step != 0 {
			return
		}
		data, err := json.Marshal(message[0])
		if err != nil {
			t.Fatal(err)
		}
		got, err := again(data)
		if err != nil {
			refused++
			return
		}
		taken++
		if !sameJSON(got, data) {
			t.Errorf("%s\n%s:\n%s is read as\n%s", wire, where, data, got)
		}
	})
	return refused, taken
}

// damagedValues lists the values that are substituted for a part of a message.
var damagedValues = []any{
	nil, true, json.Number("7"), json.Number("-1"), "x", "INT", []any{}, map[string]any{},
	[]any{map[string]any{"x": nil}},
}

// eachDamage calls the given function for each variant of message[0] in which one part is removed,
// replaced, or given an extra field.
func eachDamage(message []any, do func(where string)) {
	var visit func(where string, get func() any, set func(any))
	visit = func(where string, get func() any, set func(any)) {
		was := get()
		for _, x := range damagedValues {
			if reflect.DeepEqual(x, was) {
				continue
			}
			set(x)
			do(fmt.Sprintf("%s is %v", where, x))
		}
		set(was)
		switch v := was.(type) {
		case map[string]any:
			v["unknown"] = true
			do(where + " has a field more")
			delete(v, "unknown")
			for _, k := range slices.Sorted(maps.Keys(v)) {
				old := v[k]
				delete(v, k)
				do(where + " without " + k)
				v[k] = old
				visit(where+"."+k, func() any { return v[k] }, func(x any) { v[k] = x })
			}
		case []any:
			for i := range v {
				visit(fmt.Sprintf("%s[%d]", where, i), func() any { return v[i] }, func(x any) { v[i] = x })
			}
		}
	}
	visit("it", func() any { return message[0] }, func(x any) { message[0] = x })
}

// sameJSON reports whether two JSON values are equal. A field that is null, false, zero, empty or
// the type NULL is treated as absent.
func sameJSON(a, b []byte) bool {
	var x, y any
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil &&
		reflect.DeepEqual(withoutEmptyFields(x), withoutEmptyFields(y))
}

func isNone(v any) bool {
	return slices.ContainsFunc([]any{nil, false, 0.0, "", "NULL", []any{}, map[string]any{}},
		func(none any) bool { return reflect.DeepEqual(v, none) })
}

func withoutEmptyFields(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for k, x := range v {
			if isNone(withoutEmptyFields(x)) {
				delete(v, k)
			}
		}
	case []any:
		for i, x := range v {
			if isNone(withoutEmptyFields(x)) {
				v[i] = nil
			}
		}
	}
	return v
}
