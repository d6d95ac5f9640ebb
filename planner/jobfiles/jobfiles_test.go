package jobfiles_test

import (
	"reflect"
	"testing"

	"github.com/rainsql/rainsql/planner/jobfiles"
)

func TestOf(t *testing.T) {
	for text, want := range map[string]jobfiles.Files{
		"FROM 'a' FOLLOW TEE INTO 'b/' INTO $out": {
			Follows: []string{"a"}, Writes: []string{"b/", "o.csv"},
		},
		"FROM 'a' FOLLOW AGGREGATE count(*) BY k INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"}, Replaces: []string{"b"},
		},
		"FROM 'a' FOLLOW AGGREGATE count(*) BY k INTO 'b' (mode = 'append')": {
			Follows: []string{"a"}, Writes: []string{"b"},
		},
		"SELECT k, count(*) FROM 'a' FOLLOW GROUP BY k INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"}, Replaces: []string{"b"},
		},
		"FROM 'a' FOLLOW EVENT TIME t AS a LEFT JOIN 'c' FOLLOW EVENT TIME u AS c ON c.u BETWEEN a.t AND a.t + 1m INTO 'b'": {
			Follows: []string{"a", "c"}, Writes: []string{"b"},
		},
		"FROM 'a' FOLLOW EVENT TIME t SORT t AGGREGATE count(*) BY session(t, 1m) INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"},
		},
		"SELECT count(*) FROM 'a' FOLLOW EVENT TIME t GROUP BY tumble(t, 1m) EMIT EVERY 1s INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"}, Replaces: []string{"b"},
		},
		"SELECT max(x) FROM 'a' FOLLOW INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"}, Replaces: []string{"b"},
		},
		"SELECT x FROM 'a' FOLLOW WHERE x > 1 INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"},
		},
		"SELECT window_end, max(x) FROM 'a' FOLLOW EVENT TIME t GROUP BY tumble(t, 1m) INTO 'b'": {Follows: []string{"a"}, Writes: []string{"b"}},
		"FROM 'a' FOLLOW TEE INTO 'c' DISTINCT SORT k INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"c", "b"}, Replaces: []string{"b"},
		},
		"FROM 'a' FOLLOW EVENT TIME t LATE INTO 'l' AGGREGATE max(x) BY tumble(t, 1m) INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"l", "b"},
		},
		"FROM 'a' FOLLOW EVENT TIME t AGGREGATE max(x) AS x BY hop(t, 1m, 1s), k RENAME window_end AS w AGGREGATE max(x) BY w INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"},
		},
		"FROM 'a' FOLLOW EVENT TIME t AGGREGATE max(x) AS x BY tumble(t, 1m), k AGGREGATE max(x) BY k INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"}, Replaces: []string{"b"},
		},
		"LET p = (FROM 'a*' FOLLOW PARSE line WITH '(?P<t>.*)'); FROM p UNION ALL (FROM 'c' FOLLOW) JOIN 'd' USING (k) EVENT TIME t LATE INTO 'l' INTO 'b'": {
			Follows: []string{"a*", "c"}, Writes: []string{"l", "b"},
		},
		"FROM 'a' FOLLOW FILTER k IN (FROM 'c' TRANSFORM using /* x */ exec 'cat') INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}, RunsProgram: true},
		"FROM 'a' FOLLOW FILTER k = 'USING EXEC $p' INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}},
		"SELECT DISTINCT k FROM 'a' FOLLOW INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}, Replaces: []string{"b"}},
		"FROM 'a' FOLLOW TRANSFORM DISTINCT k INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}, Replaces: []string{"b"}},
		"FROM 'a' FOLLOW PIVOT sum(x) FOR k IN ('p') INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}, Replaces: []string{"b"}},
		"FROM 'c' UNION ALL (FROM 'a' FOLLOW) DISTINCT INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}, Replaces: []string{"b"}},
		"FROM 'a' FOLLOW UNION ALL (FROM 'c') DISTINCT INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}, Replaces: []string{"b"}},
		"FROM 'a' FOLLOW AGGREGATE max(x) BY cumulate(t, 1m, 1s) INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}},
		"FROM 'a' FOLLOW AGGREGATE max(x) BY tumble(t, 1m) DISTINCT INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}},
		"FROM 'a' FOLLOW AGGREGATE max(x) AS x BY tumble(t, 1m), k PIVOT sum(x) FOR k IN ('p') INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"},
		},
		"FROM 'a' FOLLOW AGGREGATE max(x) AS x BY tumble(t, 1m), k TRANSFORM DISTINCT window_end, k INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"},
		},
		"FROM 'a' FOLLOW AGGREGATE max(x) AS x BY tumble(t, 1m), k TRANSFORM DISTINCT k INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"}, Replaces: []string{"b"},
		},
		"FROM 'a' FOLLOW AGGREGATE max(x) AS x BY tumble(t, 1m), k |> SELECT DISTINCT window_end, k INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"},
		},
		"SELECT DISTINCT k FROM 'a' INTO 'b'":    {Writes: []string{"b"}},
		"FROM 'a' DISTINCT INTO 'b'":             {Writes: []string{"b"}},
		"FROM 'a' AGGREGATE count(*) INTO 'b'":   {Writes: []string{"b"}},
		"FROM 'a' FOLLOW FILTER":                 {},
		"FROM $none FOLLOW DISTINCT INTO 'b'":    {Writes: []string{"b"}},
		"FROM 'a' TRANSFORM DISTINCT k INTO 'b'": {Writes: []string{"b"}},
		"SELECT DISTINCT window_end, max(x) FROM 'a' FOLLOW GROUP BY tumble(t, 1m) INTO 'b'": {Follows: []string{"a"}, Writes: []string{"b"}},
		"SELECT DISTINCT max(x) FROM 'a' FOLLOW GROUP BY tumble(t, 1m) INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}, Replaces: []string{"b"}},
		"FROM 'a' FOLLOW AGGREGATE max(x) AS x BY tumble(t, 1m), k RENAME window_start AS w AGGREGATE max(x) BY w INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"},
		},
		"FROM 'a' FOLLOW AGGREGATE max(x) BY k, t AGGREGATE count(*) BY tumble(t, 1m) INTO 'b'": {
			Follows: []string{"a"}, Writes: []string{"b"}, Replaces: []string{"b"},
		},
		"SELECT upper(k), sum(x) OVER (PARTITION BY k) FROM 'a' FOLLOW WHERE x > 1 INTO 'b'": {Follows: []string{"a"}, Writes: []string{"b"}},
		"SELECT 1 FROM 'a' FOLLOW HAVING 1 > 0 INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}, Replaces: []string{"b"}},
		"FROM 'a' FOLLOW TEE INTO 'b' AGGREGATE count(*) BY k INTO 'b'": {Follows: []string{"a"},
			Writes: []string{"b"}},
		"FROM 'a' FOLLOW AGGREGATE count(*) BY k INTO 'b' (null = 'append', mode = 'error')": {Follows: []string{"a"},
			Writes: []string{"b"}, Replaces: []string{"b"}},
		"LET a = (FROM a); FROM a INTO 'b'": {Writes: []string{"b"}},
	} {
		if got := jobfiles.InText(text, map[string]string{"out": "o.csv"}); !reflect.DeepEqual(got, want) {
			t.Errorf("%s\n%+v, not\n%+v", text, got, want)
		}
	}
}
