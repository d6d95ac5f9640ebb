package main

import (
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser/lex"
)

// warnUnusedParams reports each --param that no script refers to, since it may be misspelled. An
// unused parameter is not an error, because users may pass one set of parameters to many scripts.
// Only regular files are checked, because reading standard input or a pipe here would consume the
// script.
func (q *queryFlags) warnUnusedParams(given map[string]string) {
	if len(given) == 0 || len(q.scripts) == 0 {
		return
	}
	used := map[string]bool{}
	for _, sc := range q.scripts {
		if sc.file != "-c" {
			if info, err := os.Stat(sc.file); sc.file == "-" || err != nil || !info.Mode().IsRegular() {
				return
			}
		}
		_, text, err := q.read(sc)
		if err != nil {
			return // the error is reported when the script runs
		}
		tokens, _ := lex.Tokens("", text)
		for _, t := range tokens {
			if t.Type == lex.Param {
				used[t.Value[1:]] = true
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if used[name] {
			continue
		}
		hint := ""
		if near := suggest.Nearest(name, slices.Sorted(maps.Keys(used))); near != "" {
			hint = fmt.Sprintf("; did you mean %s?", near)
		}
		fmt.Fprintf(q.std.err, "rainsql: warning: --param %s is unused: no query refers to $%[1]s%s\n", name, hint)
	}
}
