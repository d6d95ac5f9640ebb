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
	"time"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/parser/lex"
	"github.com/rainsql/rainsql/planner/analyze"
)

// FirstEpoch returns the epoch with which statements are bound before any has run.
func FirstEpoch(isJob bool) analyze.Epoch {
	return analyze.Epoch{Watermark: analyze.NoWatermark, First: true, Counts: isJob}
}

// newStreamConfig returns where a statement keeps its state between epochs. A statement that writes into the store goes on, when it is run again, from where it was
// stopped. It is recognised by its text without the options of its files, which may have to be changed before it can go on.
// A query over a pipe keeps no state and begins anew, as the bytes that it has read are gone.
func newStreamConfig(env Env, q *analyze.Query, piped bool) streamConfig {
	if j := env.Job; j != nil {
		return streamConfig{folder: j.Folder, isStored: true, drain: j.Drain, report: func(st *continuousQuery) { j.Report(st.status(time.Now())) }}
	}
	goesOn := q.Stream.Limit < 0 && !piped
	if t := q.Plan.Target; t != nil && t.Options.Roll != "" && !goesOn {
		return streamConfig{folder: places.StreamFolder + "session-" + strconv.FormatUint(rand.Uint64(), 36) + "/", isStored: true, isTemporary: true}
	} else if t != nil && (registry.Lookup(t.Path).Checkpointed || t.Options.Roll != "") && goesOn {
		return streamConfig{
			folder:  streamFolder(withoutOptions(env.Text), env.Params, slices.Sorted(slices.Values(q.Stream.Paths))),
			earlier: streamFolder(env.Text, env.Params, q.Stream.Paths), isStored: true, startOver: q.Stream.Anew,
		}
	}
	if env.Remote && q.Stream.Keeps { // others run its epochs
		return streamConfig{folder: places.StreamFolder + "session-" + strconv.FormatUint(rand.Uint64(), 36) + "/"}
	}
	return streamConfig{}
}

// streamFolder returns the folder for a text, with the session's parameters and the paths that it follows.
func streamFolder(text string, params map[string]string, paths []string) string {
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

// withoutOptions returns the words of a statement without the options of its files: these are the parentheses behind a path, and nothing else
// has such.
func withoutOptions(text string) string {
	toks, _ := lex.Tokens("", text)
	toks = slices.DeleteFunc(toks, func(t lexer.Token) bool { return t.Type == lex.Comment || t.EOF() })
	var words []string
	depth := 0 // of parentheses in options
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
	return strings.Join(words, " ")
}
