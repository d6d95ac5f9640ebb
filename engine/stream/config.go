package stream

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/parser/lex"
	"github.com/rainsql/rainsql/planner/analyze"
)

// newStreamConfig determines where a statement keeps its state between epochs.
//
// A statement that writes to the store resumes where it stopped when it is run again. The statement
// is identified by its text, excluding file options, because the user may have to change those
// options before it can continue. A query over a pipe has no checkpoint and always restarts,
// because the bytes that it read are gone.
func newStreamConfig(env Env, q *analyze.Query, piped bool) streamConfig {
	if j := env.Job; j != nil {
		return streamConfig{
			dir: j.Folder, isStored: true, drain: j.Drain, report: func(st *continuousQuery) {
				j.Report(st.status(env.Now()))
			},
		}
	}
	goesOn := q.Stream.Limit < 0 && !piped
	if t := q.Plan.Target; t != nil && t.NeedsOutbox() && !goesOn {
		return streamConfig{
			dir: places.StreamFolder + "session-" + strconv.FormatUint(rand.Uint64(), 36) + "/", isStored: true,
			isTemporary: true,
		}
	} else if t != nil && (registry.Lookup(t.Path).Checkpointed || t.NeedsOutbox()) && goesOn {
		return streamConfig{
			dir: streamDir(withoutOptions(env.Text), env.Params,
				slices.Sorted(slices.Values(followedPaths(q.Stream)))),
			earlier: streamDir(env.Text, env.Params, q.Stream.Paths), isStored: true, startOver: q.Stream.Restart,
		}
	}
	if env.Remote && len(q.Stream.States)+len(q.Stream.Clocks) > 0 { // the epochs run on other machines
		return streamConfig{dir: places.StreamFolder + "session-" + strconv.FormatUint(rand.Uint64(), 36) + "/"}
	}
	return streamConfig{}
}

// followedPaths returns the paths of the streams and tables that a query follows.
func followedPaths(s *analyze.Stream) []string { return slices.Concat(s.Paths, s.Tables) }

// streamDir returns the state directory for a query, derived from its text, its parameters and the
// paths that it follows.
func streamDir(text string, params map[string]string, paths []string) string {
	sum := sha256.New()
	fmt.Fprintf(sum, "%q", text)
	for _, name := range slices.Sorted(maps.Keys(params)) {
		fmt.Fprintf(sum, " %q=%q", name, params[name])
	}
	for _, path := range paths {
		if full, ok := registry.Absolute(path); ok {
			fmt.Fprintf(sum, " %q", full)
		}
	}
	return places.StreamFolder + hex.EncodeToString(sum.Sum(nil)[:8]) + "/"
}

// withoutOptions returns the tokens of a statement without its file options. Only file options
// appear in parentheses directly after a path.
func withoutOptions(text string) string {
	toks, _ := lex.Tokens("", text)
	toks = slices.DeleteFunc(toks, func(t lexer.Token) bool { return t.Type == lex.Comment || t.EOF() })
	var words []string
	depth := 0 // nesting depth of parentheses within the options
	for i, t := range toks {
		opens := t.Value == "(" && (depth > 0 || i > 0 && (toks[i-1].Type == lex.String || toks[i-1].Type == lex.Param))
		switch {
		case opens:
			depth++
		case depth > 0 && t.Value == ")":
			depth--
		case depth == 0:
			word := lex.WordOf(t)
			if word == "" {
				word = t.Value
			}
			words = append(words, word)
		}
	}
	for i := 0; i+2 < len(words); i++ { // also drop REJECTS INTO, which only specifies what happens to invalid rows
		if strings.EqualFold(words[i], "REJECTS") && words[i+1] == "INTO" && i > 0 &&
			!strings.EqualFold(words[i-1], "AS") {
			words = slices.Delete(words, i, i+3)
		}
	}
	return strings.Join(words, " ")
}
