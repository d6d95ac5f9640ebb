package formats_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// TestFailedReads makes each read of some small files fail in turn. A transient failure must never
// silently drop rows or columns.
func TestFailedReads(t *testing.T) {
	paths, err := filepath.Glob("testdata/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for part := range strings.SplitSeq(string(data), "====\n") {
			head, rest, _ := strings.Cut(part, "\n")
			text, result, _ := strings.Cut(rest, "----\n")
			name, options, _ := strings.Cut(head, " ")
			if strings.Contains(result, "error: ") || text == "" {
				continue
			}
			var o readingOptions
			if options != "" {
				if err := json.Unmarshal([]byte(options), &o); err != nil {
					t.Fatal(err)
				}
			}
			var whole []string
			for at := 0; ; at++ {
				in := &failing{File: conntest.File{Data: []byte(special.Replace(text))}, at: at}
				src, err := formats.Open(t.Context(), in, name, name, o.complete())
				var rows []string
				if err == nil {
					rows, err = linesOf(t.Context(), src, memory.DefaultAllocator)
					err = errors.Join(err, src.Close())
				}
				if at == 0 {
					if whole = rows; len(whole) == 0 { // no column to read
						break
					}
					continue
				}
				if in.calls < at {
					break
				}
				if err == nil && slices.Equal(rows, whole) {
					continue // the failed read was needed only for an error message
				}
				if !errors.Is(err, syscall.EIO) && (err == nil || !strings.Contains(err.Error(), syscall.EIO.Error())) {
					t.Errorf("%s\n%sread %d of %d fails: %v", head, text, at, in.calls, err)
				}
			}
		}
	}
}
