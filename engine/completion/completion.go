// Package completion suggests completions for a partially typed query. Package parser/complete
// determines what the grammar allows at the cursor, and this package supplies the names of columns,
// files, functions and settings.
package completion

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/parser/complete"
	"github.com/rainsql/rainsql/planner/analyze"
)

// A Completion lists the candidates that can replace the word at the cursor.
type Completion struct {
	From, To int // byte range that an item replaces
	Items    []Item
}

// An Item is one completion candidate.
type Item struct {
	Text string // text to insert, including any quotes
	// Kind is one of "verb", "keyword", "column", "table", "function", "file", "folder", "setting",
	// "option", "value", "type" or "parameter".
	Kind   string
	Detail string // column type, function signature or file size; may be empty
	Open   bool   // more text follows directly, so do not append a space
}

// maxCompletionTime limits the time that completion spends inspecting files, regardless of the
// caller's deadline.
const maxCompletionTime = 500 * time.Millisecond

// maxItems limits the number of candidates in a completion.
const maxItems = 2000

// Session is the part of a session's state that completion needs.
type Session struct {
	Env              analyze.Env // names defined in the session
	Params, Settings map[string]string
	Store            *places.Store
	// Catalog creates a catalog and its opener. The completion code closes the opener.
	Catalog func() (analyze.Catalog, *places.SessionOpener)
	Cache   *FileCache              // shared between completions
	Reserve func(bytes int64) error // see analyze.Analyzer.Reserve
	Now     func() time.Time
	Log     *zap.Logger
}

// At returns the completions at a byte offset in the text, which may contain several statements and
// may be incomplete or invalid. It returns no items if nothing applies. It opens the statement's
// input files to read their schemas, but does not create the store or modify the session.
func At(ctx context.Context, s Session, text string, cursor int) (c Completion) {
	cursor = min(max(cursor, 0), len(text))
	defer func() {
		// A bug in completion must not lose the text that the user is typing.
		if r := recover(); r != nil {
			s.Log.Error("internal error", zap.String("reason", fmt.Sprint(r)), zap.ByteString("stack", debug.Stack()))
			c = Completion{From: cursor, To: cursor}
		}
	}()
	want := complete.At(text, cursor)
	if want.Kinds == 0 && len(want.Words) == 0 {
		return Completion{From: cursor, To: cursor}
	}
	// Binding continues after the timeout for inspecting files, but stops if the caller's context
	// is canceled.
	reserve, caller := s.Reserve, ctx
	s.Reserve = func(bytes int64) error {
		if caller.Err() != nil || reserve == nil {
			return context.Cause(caller)
		}
		return reserve(bytes)
	}
	ctx, cancel := context.WithTimeout(ctx, maxCompletionTime)
	defer cancel()
	in := &completer{Session: s, text: text, want: want}
	in.bindNames(ctx)
	for _, offer := range []func(){
		in.addColumns, in.addArguments, in.addSources, func() { in.addPaths(ctx) }, in.addTableFunctions,
		func() { in.addSystemTables(ctx) }, in.addOptions, in.addOptionValues, in.addSettings,
		in.addTypes, in.addDateParts, in.addFunctions, in.addGrammarWords, in.addParameters,
	} {
		offer()
	}
	return Completion{From: want.From, To: want.To, Items: distinct(in.items)}
}

// A completer collects the items of one completion.
type completer struct {
	Session
	text  string
	want  complete.Expected
	env   analyze.Env    // includes the definitions before the cursor
	names []analyze.Name // the columns of the pipeline so far
	items []Item
}

// wants reports whether any of the kinds of item in the set k is valid at the cursor.
func (c *completer) wants(k complete.Kind) bool { return c.want.Kinds&k != 0 }

// matchesTyped reports whether a name starts with the typed text.
func (c *completer) matchesTyped(name string) bool { return hasPrefixFold(name, c.want.Typed) }

// hasPrefixFold is a case-insensitive strings.HasPrefix.
func hasPrefixFold(name, prefix string) bool {
	return len(name) >= len(prefix) && strings.EqualFold(name[:len(prefix)], prefix)
}

func (c *completer) add(i Item) { c.items = append(c.items, i) }

// distinct removes duplicate items and truncates the list to maxItems.
func distinct(items []Item) []Item {
	seen := map[string]bool{}
	items = slices.DeleteFunc(items, func(i Item) bool {
		twice := seen[i.Text]
		seen[i.Text] = true
		return twice
	})
	return items[:min(len(items), maxItems)]
}

// addGrammarWords offers verbs and keywords.
func (c *completer) addGrammarWords() {
	for _, w := range c.want.Words {
		if w.Rarely && c.want.Typed == "" || !c.matchesTyped(w.Text) {
			continue
		}
		i := Item{Text: w.Text, Kind: "keyword", Detail: complete.Describe(w), Open: strings.HasSuffix(w.Text, "(")}
		if w.Verb {
			i.Kind = "verb"
		}
		c.add(i)
	}
}

// addParameters offers parameter names after $.
func (c *completer) addParameters() {
	if !c.wants(complete.Params) || c.want.Quote != '$' && c.want.Typed != "" {
		return
	}
	names := c.want.Params
	for name := range c.Params {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if c.matchesTyped(name) {
			c.add(Item{Text: "$" + name, Kind: "parameter", Detail: c.Params[name]})
		}
	}
}
