package node

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestAudit checks that destructive and privileged changes are audited exactly once, and that other
// changes are not audited.
func TestAudit(t *testing.T) {
	t.Parallel()
	lines, seen := observer.New(zapcore.DebugLevel)
	n, err := Start(Config{
		Dir: filepath.Join(t.TempDir(), "n1"), Name: "n1", Listen: "127.0.0.1:0", GossipListen: "127.0.0.1:0",
		HTTPListen: "127.0.0.1:0", Profile: "local",
		ReserveBytes: 1 << 12, Audit: zap.New(lines), OnFatal: func(err error) { t.Error("fatal:", err) },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer stop(t, n)
	c := connect(t, wire.Dialer{}, "", n)
	file := func(kind namespace.Kind, name, to string) state.Entry {
		return state.Entry{Kind: state.Files, Files: namespace.Entry{Kind: kind, Name: name, To: to}}
	}
	both := state.Entry{
		Kind: state.Files, Files: namespace.Entry{
			Kind: namespace.Commit, List: []namespace.Entry{
				{Kind: namespace.Replace, Name: "a"}, {Kind: namespace.Remove, Name: "c"},
				{Kind: namespace.Replace, Name: "d"},
			},
		},
	}
	for _, step := range []struct {
		entry state.Entry
		want  string // expected audit records and their fields
	}{
		{file(namespace.Create, "a", ""), ""},
		{file(namespace.Replace, "b", ""), ""}, // the file did not exist yet
		{file(namespace.Replace, "b", ""), "replace files [b]"},
		{file(namespace.Rename, "b", "c"), "rename files [b to c]"},
		{both, "remove files [c], replace files [a]"},
		{file(namespace.Create, "system/x", ""), "create files [system/x]"},
		{file(namespace.Remove, "system/x", ""), "remove files [system/x]"},
		{file(namespace.Create, "system/streams/0123456789abcdef/frontier", ""), ""},
		{file(namespace.Replace, "system/streams/0123456789abcdef/frontier", ""), ""},
		{file(namespace.Remove, "system/streams/0123456789abcdef/frontier", ""),
			"remove files [system/streams/0123456789abcdef/frontier]"},
		{file(namespace.Remove, "none", ""), ""},
		{state.Entry{Kind: state.Set, Name: "replicas", Value: "2"}, "change setting replicas 2"},
	} {
		o, err := c.Propose(t.Context(), step.entry)
		if err != nil || o.Err != nil && !errors.Is(o.Err, namespace.ErrNotFound) {
			t.Fatal(err, o.Err)
		}
		var got []string
		for _, line := range seen.TakeAll() {
			fields := line.ContextMap()
			if line.Message != "audit" || fields["user"] != "anyone" ||
				!strings.HasPrefix(fields["from"].(string), "127.0.0.1:") {
				t.Errorf("%s %v", line.Message, fields)
			}
			text := fields["action"].(string)
			for _, name := range []string{"files", "setting", "value"} {
				switch v := fields[name].(type) {
				case string:
					text += " " + v
				case []any:
					var names []string
					for _, one := range v {
						names = append(names, one.(string))
					}
					text += " [" + strings.Join(names, " ") + "]"
				}
			}
			got = append(got, text)
		}
		slices.Sort(got)
		if text := strings.Join(got, ", "); text != step.want {
			t.Errorf("%+v gives %q, not %q", step.entry, text, step.want)
		}
	}
}
