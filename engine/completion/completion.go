// Package completion lists what fits at a place of a text that is being typed. Package parser/complete tells what the grammar allows there; the names of
// columns, files, functions and settings come from here.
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

// Completion is the list of texts that may replace the word at the cursor.
type Completion struct {
	From, To int // the bytes of the text that an item replaces
	Items    []Item
}

// Item is one of the things that fit.
type Item struct {
	Text   string // what to put there, quotes and all
	Kind   string // verb, keyword, column, table, function, file, folder, setting, option, value, type, parameter
	Detail string // of a column its type, of a function its signature, of a file its size; may be empty
	Open   bool   // more belongs right behind it, such as the arguments of a function: put no blank there
}

// maxCompletionTime bounds how long completion may look at files, however long its caller would wait.
const maxCompletionTime = 500 * time.Millisecond

// maxItems bounds a completion: a user reads no more.
const maxItems = 2000

// Session is what completion sees of a session.
type Session struct {
	Env              analyze.Env // with the names that it has defined
	Params, Settings map[string]string
	Store            *places.Store
	Catalog          func() (analyze.Catalog, *places.SessionOpener) // makes one, which completion closes
	Cache            *FileCache                                      // kept from completion to completion
	Reserve          func(bytes int64) error                         // as analyze.Analyzer.Reserve
	Now              func() time.Time
	Log              *zap.Logger
}

// At returns what fits at a byte offset of a text, which may hold several statements, unfinished or wrong in any way. Where nothing can be said,
// it says nothing. It opens the files that the statement reads, as far as their columns, makes no store, and leaves the session as it is.
func At(ctx context.Context, s Session, text string, cursor int) (c Completion) {
	cursor = min(max(cursor, 0), len(text))
	defer func() {
		// A fault of the program must not cost the text that is being typed.
		if r := recover(); r != nil {
			s.Log.Error("internal error", zap.String("reason", fmt.Sprint(r)), zap.ByteString("stack", debug.Stack()))
			c = Completion{From: cursor, To: cursor}
		}
	}()
	want := complete.At(text, cursor)
	if want.Kinds == 0 && len(want.Words) == 0 {
		return Completion{From: cursor, To: cursor}
	}
	// Binding continues after the timeout for files, but not after the caller has gone.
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
		in.addColumns, in.addArguments, in.addSources, func() { in.addPaths(ctx) }, in.addTableFunctions, func() { in.addSystemTables(ctx) }, in.addOptions, in.addOptionValues, in.addSettings,
		in.addTypes, in.addDateParts, in.addFunctions, in.addGrammarWords, in.addParameters,
	} {
		offer()
	}
	return Completion{From: want.From, To: want.To, Items: distinct(in.items)}
}

// completer gathers the items of one completion.
type completer struct {
	Session
	text  string
	want  complete.Expected
	env   analyze.Env    // with the definitions before the place
	names []analyze.Name // the columns of the pipeline so far
	items []Item
}

// wants reports whether any of these kinds fit.
func (c *completer) wants(k complete.Kind) bool { return c.want.Kinds&k != 0 }

// matchesTyped reports whether a name begins with the typed text.
func (c *completer) matchesTyped(name string) bool { return hasPrefixFold(name, c.want.Typed) }

// hasPrefixFold is strings.HasPrefix in any case.
func hasPrefixFold(name, prefix string) bool {
	return len(name) >= len(prefix) && strings.EqualFold(name[:len(prefix)], prefix)
}

func (c *completer) add(i Item) { c.items = append(c.items, i) }

// distinct drops items with the same text, and those beyond maxItems.
func distinct(items []Item) []Item {
	seen := map[string]bool{}
	items = slices.DeleteFunc(items, func(i Item) bool {
		twice := seen[i.Text]
		seen[i.Text] = true
		return twice
	})
	return items[:min(len(items), maxItems)]
}

// addGrammarWords offers the words of the grammar.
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

// addParameters offers the names behind $.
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
