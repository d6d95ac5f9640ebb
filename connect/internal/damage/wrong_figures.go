package damage

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// A Sample is a named, intact file.
type Sample struct {
	Name string
	Data []byte
}

// CompareWrongFigures corrupts each integer in some small files in turn, and compares the results
// of reading them with testdata/wrong_figures.txt. The width argument is the size of an integer in
// bytes, either 1 or 4.
//
// The golden file lists each distinct error or wrong result, followed by the corruptions that cause
// it, written as offset=value. An offset without a value means that every value tried at that
// offset has the same outcome. If rewrite is set, the golden file is updated.
func CompareWrongFigures(t *testing.T, rewrite bool, open Opener, width int, files ...Sample) {
	t.Helper()
	var out strings.Builder
	for _, file := range files {
		fmt.Fprintf(&out, "# %s of %d bytes\n", file.Name, len(file.Data))
		places := readWrongFigures(t, open, width, file.Data)
		for _, outcome := range slices.Sorted(maps.Keys(places)) {
			fmt.Fprintf(&out, "%s\n    %s\n", outcome, strings.Join(places[outcome], " "))
		}
	}
	const path = "testdata/wrong_figures.txt"
	if rewrite {
		if err := os.WriteFile(path, []byte(out.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	got, want := strings.Split(out.String(), "\n"), strings.Split(string(text), "\n")
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || got[i] != want[i] {
			t.Fatalf("line %d: got %q, want %q", i+1, got[min(i, len(got)-1)], want[min(i, len(want)-1)])
		}
	}
}

// readWrongFigures maps each outcome to the corruptions that cause it. Corruptions that do not
// affect the rows are omitted.
func readWrongFigures(t *testing.T, open Opener, width int, data []byte) map[string][]string {
	t.Helper()
	whole, err := Read(t, open, data)
	if err != nil {
		t.Fatal(err)
	}
	places := map[string][]string{}
	for at := 0; at+width <= len(data); at += width {
		was, most := int(data[at]), math.MaxInt8
		if width == 4 {
			was, most = int(int32(binary.LittleEndian.Uint32(data[at:]))), math.MaxInt32
		}
		numbers := []int{-1, 0, was - 1, was + 1, most}
		var outcomes []string
		for _, n := range numbers {
			changed := slices.Clone(data)
			if width == 4 {
				binary.LittleEndian.PutUint32(changed[at:], uint32(n))
			} else {
				changed[at] = byte(n)
			}
			rows, err := Read(t, open, changed)
			outcome := fmt.Sprint(rows)
			if err != nil {
				const hint = "; the file is damaged: copy or export it again"
				outcome = strings.TrimPrefix(err.Error(), "broken: ") //nolint:errortext // shortens the golden file
				outcome = strings.TrimSuffix(outcome, hint)
			} else if reflect.DeepEqual(rows, whole) {
				outcome = ""
			}
			outcomes = append(outcomes, outcome)
		}
		for i, outcome := range outcomes {
			switch alike := slices.Equal(outcomes, slices.Repeat(outcomes[:1], len(outcomes))); {
			case outcome == "" || alike && i > 0 || slices.Index(numbers, numbers[i]) < i:
			case alike:
				places[outcome] = append(places[outcome], strconv.Itoa(at))
			default:
				places[outcome] = append(places[outcome], fmt.Sprintf("%d=%d", at, numbers[i]))
			}
		}
	}
	return places
}
