package complete

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// A walker reads the tokens before the cursor the way the parser would. Once it runs out of tokens,
// it records every alternative that it tries, up to and including the first required element. Those
// alternatives are the completions.
type walker struct {
	toks   []lexer.Token // tokens of the current statement, without comments
	at     int
	offset int          // start of the word being completed
	wrong  map[int]bool // offsets of placeholder tokens for lexical errors
	want   Expected
	open   []*Pipeline // pipelines that enclose the current position
	last   string      // keyword of the last verb read
	exprs  Kind        // kinds of names valid in the current expression
	depth  int
	sql    bool // inside an SQL SELECT, where AS is optional

	operandPath []string    // column and field names of the last operand, or nil
	elements    []elementOf // parameters of the enclosing lambdas
}

// maxDepth limits recursion. Queries that are nested more deeply than this get no completions.
const maxDepth = 1000

// endOfWalk is the panic value that ends the walk once all completions have been recorded.
type endOfWalk struct{}

// endOfVerb is the panic value that abandons a verb after a syntax error.
type endOfVerb struct{}

func (w *walker) run() {
	defer func() {
		switch r := recover(); r.(type) {
		case nil, endOfWalk, endOfVerb:
		default:
			panic(r)
		}
	}()
	w.statement()
}

func (w *walker) end() bool { return w.at >= len(w.toks) }

// peek returns the token n positions ahead, or EOF if that position is out of range.
func (w *walker) peek(n int) lexer.Token {
	if i := w.at + n; i >= 0 && i < len(w.toks) {
		return w.toks[w.at+n]
	}
	return lexer.EOFToken(lexer.Position{Offset: w.offset})
}

// offerKinds records the kinds of names in k if the walker has reached the cursor.
func (w *walker) offerKinds(k Kind) {
	if w.end() {
		w.want.Kinds |= k
	}
}

// offer records words if the walker has reached the cursor.
func (w *walker) offer(words ...string) {
	if w.end() {
		for _, text := range words {
			w.want.Words = append(w.want.Words, Word{Text: text})
		}
	}
}

// offerRarely is like offer, but the words are shown only once a prefix has been typed.
func (w *walker) offerRarely(words ...string) {
	if w.end() {
		for _, text := range words {
			w.want.Words = append(w.want.Words, Word{Text: text, Rarely: true})
		}
	}
}

// fail abandons the current verb, or ends the walk if the walker has reached the cursor.
func (w *walker) fail() {
	if w.end() {
		panic(endOfWalk{})
	}
	panic(endOfVerb{})
}

// acceptWord consumes and returns the next token if it is one of the given words. Otherwise it
// returns "".
func (w *walker) acceptWord(words ...string) string {
	if w.end() {
		return ""
	}
	have := wordOf(w.toks[w.at])
	for _, word := range words {
		if have == word {
			w.at++
			return word
		}
	}
	return ""
}

// offerAndAccept is like acceptWord, but also offers the words.
func (w *walker) offerAndAccept(words ...string) string {
	w.offer(words...)
	return w.acceptWord(words...)
}

// expectWord is like offerAndAccept, but fails if none of the words is next.
func (w *walker) expectWord(words ...string) string {
	word := w.offerAndAccept(words...)
	if word == "" {
		w.fail()
	}
	return word
}

// phrase reads an optional sequence of words. It offers the whole phrase, or the remainder once the
// first word has been read.
func (w *walker) phrase(words ...string) bool {
	if w.end() {
		w.offer(strings.Join(words, " "))
		return false
	}
	if w.acceptWord(words[0]) == "" {
		return false
	}
	w.rest(words[1:]...)
	return true
}

// rest reads the remaining words of a phrase, which are required.
func (w *walker) rest(words ...string) {
	for i, word := range words {
		w.offer(strings.Join(words[i:], " "))
		if w.acceptWord(word) == "" {
			w.fail()
		}
	}
}

// op consumes the next token if it is one of the given operators, and reports whether it did.
func (w *walker) op(ops ...string) bool {
	if w.end() || w.toks[w.at].Type != lex.Op {
		return false
	}
	for _, op := range ops {
		if w.toks[w.at].Value == op {
			w.at++
			return true
		}
	}
	return false
}

func (w *walker) needOp(op string) {
	if !w.op(op) {
		w.fail()
	}
}

// list reads a comma-separated list.
func (w *walker) list(item func()) {
	item()
	for w.op(",") {
		item()
	}
}

// inParens reads ( item, … ).
func (w *walker) inParens(item func()) {
	w.needOp("(")
	w.list(item)
	w.needOp(")")
}

// name reads a name, offering the given kinds.
func (w *walker) name(kinds Kind) string {
	w.offerKinds(kinds)
	if w.end() {
		w.fail()
	}
	t := w.toks[w.at]
	if t.Type != lex.Ident && t.Type != lex.Quoted {
		w.fail()
	}
	w.at++
	return w.text(t)
}

// text returns the name in t without its quotes.
func (w *walker) text(t lexer.Token) string {
	if t.Type == lex.Quoted && !w.wrong[t.Pos.Offset] && len(t.Value) >= 2 {
		return lex.Unquote(t.Value)
	}
	return t.Value
}

// enter increments the recursion depth and enforces its limit. Each call must be paired with
// leave().
func (w *walker) enter() {
	if w.depth++; w.depth > maxDepth {
		w.want = Expected{}
		panic(endOfWalk{})
	}
}

func (w *walker) leave() { w.depth-- }

// within calls the given function with the walker's exprs field temporarily set to the given kinds
// of names.
func (w *walker) within(exprs Kind, part func()) {
	before := w.exprs
	w.exprs = exprs
	part()
	w.exprs = before
}
