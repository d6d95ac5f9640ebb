package complete

import (
	"strings"

	"github.com/rainsql/rainsql/parser/lex"
)

// statementKeywords lists the keywords offered at the start of a statement.
var statementKeywords = []string{
	"FROM", "LET", "SET", "EXPLAIN", "DESCRIBE", "SUMMARIZE", "SHOW", "CREATE FUNCTION", "DROP FUNCTION", "TRANSFORM",
}

func (w *walker) statement() {
	if w.end() {
		for _, text := range statementKeywords {
			w.want.Words = append(w.want.Words, Word{Text: text, Verb: true})
		}
		w.want.Words = append(w.want.Words, Word{Text: "SELECT", Verb: true, Rarely: true})
		return
	}
	switch wordOf(w.peek(0)) {
	case "LET":
		w.at++
		w.name(0)
		w.needOp("=")
		w.subquery(false)
	case "SET":
		w.at++
		w.want.Option = strings.ToLower(w.name(Settings))
		w.needOp("=")
		w.value(OfSetting)
	case "EXPLAIN":
		w.at++
		w.offerAndAccept("ANALYZE")
		if isOp(w.peek(0), "(") {
			w.options(OfExplain, nil)
		}
		w.pipeline(pipelineUse{top: true})
	case "DESCRIBE", "DESC", "SUMMARIZE":
		w.at++
		w.offerAndAccept("FROM")
		w.source(nil)
	case "SHOW":
		w.at++
		w.expectWord("FILES", "FUNCTIONS", "SETTINGS", "NODES", "JOBS", "TASKS")
	case "CREATE":
		w.at++
		w.create()
	case "DROP":
		w.at++
		w.expectWord("FUNCTION")
		w.name(Macros)
	default:
		w.pipeline(pipelineUse{top: true})
	}
}

// create reads the rest of a statement after the CREATE keyword.
func (w *walker) create() {
	w.offer("FUNCTION", "JOB")
	if w.phrase("OR", "REPLACE", "JOB") {
		w.job()
		return
	}
	switch w.acceptWord("FUNCTION", "SOURCE", "JOB", "SAVEPOINT") {
	case "FUNCTION":
		w.name(0)
		w.needOp("(")
		if !w.op(")") {
			w.list(func() {
				w.want.Arguments = append(w.want.Arguments, w.name(0))
				w.typeName()
			})
			w.needOp(")")
		}
		w.needOp("=")
		w.within(Columns|Scalars|Macros|Params, w.expr)
	case "SOURCE":
		w.name(0)
		w.expectWord("FROM")
		w.source(nil)
	case "JOB":
		w.job()
	case "SAVEPOINT":
		w.path(0)
		w.expectWord("FOR")
		w.expectWord("JOB")
		w.name(0)
	default:
		w.fail()
	}
}

// job reads the rest of a statement after CREATE JOB.
func (w *walker) job() {
	w.name(0)
	if w.acceptWord("FROM") != "" {
		w.expectWord("SAVEPOINT")
		w.path(0)
	}
	if w.acceptWord("ALLOW") != "" {
		w.expectWord("STATE")
		w.expectWord("LOSS")
	}
	w.expectWord("AS")
	w.pipeline(pipelineUse{top: true})
}

// options reads (name = value, …). If the options belong to a source, the "own" argument is that
// source's pipeline. Otherwise it is nil.
func (w *walker) options(use Use, own *Pipeline) {
	before := w.peek(0).Pos.Offset
	if w.want.Path = ""; w.peek(-1).Type == lex.String {
		w.want.Path = strings.Trim(w.peek(-1).Value, "'")
	}
	w.inParens(func() {
		first := isOp(w.peek(-1), "(")
		if own != nil && strings.EqualFold(w.peek(0).Value, "columns") {
			// Include the options that precede the "columns" option, because they affect how the
			// file's columns are inferred.
			own.To, own.Close = before, false
			if !first {
				own.To, own.Close = w.peek(-1).Pos.Offset, true
			}
		}
		w.want.Use, w.want.Option = use, ""
		w.offerKinds(Options)
		if w.end() {
			w.fail()
		}
		if wordOf(w.peek(0)) == "NULL" {
			w.at++
			w.want.Option = "null"
		} else {
			w.want.Option = strings.ToLower(w.name(0))
		}
		w.needOp("=")
		w.value(use)
	})
}

// value reads the value of an option.
func (w *walker) value(use Use) {
	w.want.Use = use
	if w.want.Option == "columns" && isOp(w.peek(0), "(") {
		w.inParens(func() {
			w.name(Columns)
			w.typeName()
		})
		return
	}
	if w.want.Option == "partition_by" {
		if isOp(w.peek(0), "(") {
			w.inParens(func() { w.name(Columns) })
		} else {
			w.name(Columns)
		}
		return
	}
	w.offerKinds(Values | Params)
	if w.end() {
		w.fail()
	}
	if w.op("-") && w.end() {
		w.fail()
	}
	if w.peek(0).Type == lex.Op {
		w.fail()
	}
	w.at++
}

// path reads a path, offering the given kinds of files.
func (w *walker) path(kinds Kind) {
	w.offerKinds(kinds | Params)
	if t := w.peek(0); t.Type != lex.String && t.Type != lex.Param {
		w.fail()
	}
	w.at++
}

func (w *walker) typeName() {
	w.enter()
	defer w.leave()
	switch strings.ToUpper(w.name(Types)) {
	case "LIST":
		w.needOp("<")
		w.typeName()
		w.needOp(">")
	case "STRUCT":
		w.needOp("<")
		w.list(func() {
			w.name(0)
			w.op(":")
			w.typeName()
		})
		w.needOp(">")
	default:
		if w.op("(") {
			w.list(func() {
				if w.end() {
					w.fail()
				}
				w.at++
			})
			w.needOp(")")
		}
	}
	for isOp(w.peek(0), "[") && isOp(w.peek(1), "]") {
		w.at += 2
	}
}
