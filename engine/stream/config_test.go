package stream

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
)

// A query has resumable state only if it has no LIMIT and reads no pipe. Any other query needs a
// state directory only if its epochs run on cluster servers.
func TestPlaceOfStreamState(t *testing.T) {
	file, rolled := &logical.Target{Path: "out.csv"}, &logical.Target{
		Path: "out/", Options: connect.Options{Roll: "1h"},
	}
	type place struct{ hasFolder, isStored, isTemporary bool }
	for name, tc := range map[string]struct {
		target        *logical.Target
		stream        incremental.Description
		piped, remote bool
		want          place
	}{
		"into the store": {target: file, stream: incremental.Description{Limit: -1}, want: place{true, true, false}},
		"from a pipe":    {target: file, stream: incremental.Description{Limit: -1}, piped: true},
		"LIMIT 0":        {target: file},
		"rolled":         {target: rolled, stream: incremental.Description{Limit: -1}, want: place{true, true, false}},
		"rolled from a pipe": {target: rolled, stream: incremental.Description{Limit: -1}, piped: true,
			want: place{true, true, true}},
		"groups": {stream: incremental.Description{Limit: -1, States: []incremental.State{{}}}},
		"groups on a cluster": {stream: incremental.Description{
			Limit: -1, States: []incremental.State{{}},
		}, remote: true,
			want: place{hasFolder: true}},
		"a filter on a cluster": {stream: incremental.Description{Limit: -1}, remote: true},
	} {
		q := &analyze.Query{Plan: &logical.Sink{Target: tc.target}, Stream: &analyze.Stream{Description: &tc.stream}}
		cfg := newStreamConfig(Env{Remote: tc.remote}, q, tc.piped)
		if got := (place{cfg.dir != "", cfg.isStored, cfg.isTemporary}); got != tc.want {
			t.Errorf("%s: %+v, not %+v", name, got, tc.want)
		}
	}
}

// Parentheses are omitted from the text that identifies a query only if they come directly after a
// path or a parameter.
func TestWithoutOptions(t *testing.T) {
	for _, tc := range []struct {
		one, other string
		same       bool
	}{
		{"FROM 'a' FOLLOW", "FROM 'a' (columns = (n INT)) FOLLOW", true},
		{"FROM $in FOLLOW", "FROM $in (on_error = 'skip') FOLLOW", true},
		{"FROM $in FILTER (n > 1)", "FROM $in FILTER (n > 2)", false},
		{"FROM 'a' FILTER (n > 1)", "FROM 'a' FILTER (n > 2)", false},
	} {
		if one, other := withoutOptions(tc.one), withoutOptions(tc.other); (one == other) != tc.same {
			t.Errorf("%s is known as %s, and %s as %s", tc.one, one, tc.other, other)
		}
	}
}

// A continuous query is identified by its tokens, excluding file options.
func TestStreamName(t *testing.T) {
	for text, want := range map[string]string{
		"FROM 'a.csv' (on_error = 'skip', columns = (n INT)) FOLLOW -- new rows\nINTO 'b.csv' (mode = 'append')": "FROM 'a.csv' FOLLOW INTO 'b.csv'",
		"(FROM 'a.csv' (header = FALSE)) FOLLOW":                           "( FROM 'a.csv' ) FOLLOW",
		"FROM $from (format = 'csv')  FILTER n IN (1, 2) AND abs(n) > (1)": "FROM $from FILTER n IN ( 1 , 2 ) AND abs ( n ) > ( 1 )",
	} {
		if got := withoutOptions(text); !strings.EqualFold(got, want) {
			t.Errorf("%s\n%s, not\n%s", text, got, want)
		}
	}
}
