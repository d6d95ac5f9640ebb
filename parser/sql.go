package parser

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// An sqlConstruct is an SQL construct that RQL expresses differently. It holds the SQL name and a
// hint on what to write instead.
type sqlConstruct struct{ name, instead string }

func (n sqlConstruct) at(start, end lexer.Position) *Diagnostic {
	return diagAt(start, end, "RQL does not support "+n.name, n.instead)
}

const (
	useInto   = "end the pipeline with INTO 'name.parquet'"
	useLet    = "write LET name = (FROM …); before this statement"
	useUnnest = "use UNNEST list AS x as a separate verb"
	useOrder  = "columns are matched by position; SELECT them in the same order on both sides"
	useLimit  = "use LIMIT n to keep the first n rows"
	useLower  = "strings are compared bytewise; use SORT lower(x) to ignore case"
	useParam  = "write a parameter as $name and set it with --param name=value"
)

// sqlVerbs lists the GoogleSQL and Spark pipe operators and clauses that RQL does not support.
var sqlVerbs = map[string]sqlConstruct{
	"WINDOW":    {"WINDOW", "write EXTEND sum(x) OVER (PARTITION BY …) AS s"},
	"LATERAL":   {"LATERAL as a verb", "write JOIN LATERAL (…), or UNNEST list AS x"},
	"CALL":      {"CALL", "call table functions in FROM, as in FROM range(10)"},
	"WITH":      {"WITH", useLet},
	"RECURSIVE": {"recursion", "use FROM range(n) to generate a row for each number"},
	"IF":        {"IF", "use CASE to choose values or FILTER to choose rows"},
	"FORK":      {"FORK", "name the pipeline with LET, and read it in a separate statement for each branch"},
	"LOG":       {"LOG", "use TEE INTO 'name.jsonl' to write intermediate rows to a file"},
	"FINISH":    {"FINISH", "a pipeline that ends with INTO returns no rows"},
	"CREATE":    {"CREATE TABLE", useInto}, "EXPORT": {"EXPORT DATA", useInto},
	"INSERT": {"INSERT as a verb",
		"write INSERT INTO t FROM …, or end the pipeline with INTO 'name.csv' (mode = 'append')"},
	"DESCRIBE":        {"DESCRIBE as a verb", "write DESCRIBE (FROM …)"},
	"STATIC_DESCRIBE": {"STATIC_DESCRIBE", "write DESCRIBE (FROM …)"},
	"MINUS":           {"MINUS", "write EXCEPT"},
	"CLUSTER":         {"CLUSTER BY", "rows are distributed automatically; use SORT to order them"},
	"DISTRIBUTE":      {"DISTRIBUTE BY", "rows are distributed automatically; use SORT to order them"},
	"COLLATE":         {"COLLATE", useLower},
	"MATCHES":         {"MATCHES", "write ~"},
	"RLIKE":           {"RLIKE", "write x ~ 're'"}, "REGEXP": {"REGEXP", "write x ~ 're'"},
	"DIV":    {"DIV", "write x // y"},
	"ESCAPE": {"ESCAPE", "write x ~ 're' and escape special characters with a backslash"},
	"FOR":    {"FOR SYSTEM_TIME", "queries always read the current version of a file"},
	"HEAD":   {"HEAD", useLimit}, "TOP": {"TOP", useLimit}, "TAKE": {"TAKE", useLimit},
	"TAIL": {"TAIL", "SORT in reverse order and use LIMIT n"},
}

// sqlVerbError returns an error if t starts an unsupported SQL verb or clause, and nil otherwise. A
// word with no arguments could be an alias, so it is reported as an error only if it follows a
// pipe.
func sqlVerbError(t, ahead lexer.Token, piped bool) *Diagnostic {
	word := strings.ToUpper(t.Value)
	n, ok := sqlVerbs[word]
	if !ok || t.Type == lex.Quoted {
		return nil
	}
	switch {
	case piped, word == "LATERAL":
	case ahead.EOF(), ahead.Type == lex.Op && ahead.Value != "(" && ahead.Value != "[", verbs[lex.WordOf(ahead)] != nil:
		return nil
	}
	if up := strings.ToUpper(ahead.Value); word == "WITH" && (up == "ROLLUP" || up == "CUBE") {
		return sqlConstruct{"WITH " + up, "write " + up + "(keys)"}.at(t.Pos, after(ahead))
	}
	if clause, ok := lockingClauses[strings.ToUpper(ahead.Value)]; ok && word == "FOR" {
		return sqlConstruct{clause, "rows cannot be locked; remove the clause"}.at(t.Pos, after(ahead))
	}
	return n.at(t.Pos, after(t))
}

// lockingClauses maps the word after FOR to the row-locking clause that it starts.
var lockingClauses = map[string]string{
	"UPDATE": "FOR UPDATE", "SHARE": "FOR SHARE", "NO": "FOR NO KEY UPDATE", "KEY": "FOR KEY SHARE",
}

// atLockingClause reports whether FOR starts a row-locking clause here, and is therefore not an
// alias.
func (c *cursor) atLockingClause() bool {
	if t := c.peek(); t.Type == lex.Quoted || !strings.EqualFold(t.Value, "FOR") {
		return false
	}
	ahead := c.peek2()
	return ahead.Type != lex.Quoted && lockingClauses[strings.ToUpper(ahead.Value)] != ""
}

// checkKeys rejects a numeric grouping key, which in SQL would be a column position.
func checkKeys(v *ast.Aggregate) *Diagnostic {
	for _, k := range slices.Concat(v.Keys, v.Alone) {
		if x, ok := k.Expr.(*ast.NumberLit); ok && k.Alias == nil {
			return At(x, "refer to the column by name", "BY %s groups by a constant", x.Text)
		}
	}
	return nil
}

// sqlPrefix returns an error if an unsupported SQL clause directly follows the verb's keyword, and
// nil otherwise.
func (c *cursor) sqlPrefix(verb string) *Diagnostic {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	first := *c.lex.Next()
	second, third := *c.lex.Next(), *c.lex.Peek()
	up := strings.ToUpper(third.Value)
	switch word := lex.WordOf(second); {
	case verb == "SELECT" && strings.EqualFold(second.Value, "TOP") && third.Type == lex.Number:
		return sqlConstruct{"TOP", useLimit}.at(second.Pos, after(third))
	case (verb == "SELECT" || verb == "TRANSFORM") && word == "AS" && up == "STRUCT":
		return sqlConstruct{verb + " AS STRUCT", "write {a: a, b: b} AS s"}.at(second.Pos, after(third))
	case (verb == "SELECT" || verb == "TRANSFORM") && word == "AS" && up == "VALUE":
		return sqlConstruct{verb + " AS VALUE", "remove AS VALUE"}.at(second.Pos, after(third))
	case verb == "SORT" && word == "BY":
		return sqlConstruct{"SORT BY", "write SORT keys, or ORDER BY keys"}.at(first.Pos, after(second))
	case verb == "TEE" && (second.Value == "(" || isPipe(second)):
		return sqlConstruct{
			"TEE with subpipelines", "write TEE INTO 'name.jsonl', or name the pipeline with LET and read it twice",
		}.at(first.Pos, after(first))
	case outerUnion[verb] && (isSetOp(second) || strings.EqualFold(second.Value, "OUTER") && isSetOp(third)):
		return sqlConstruct{verb + " before a set operation", useOrder}.at(first.Pos, after(first))
	}
	return nil
}

var outerUnion = map[string]bool{"LEFT": true, "FULL": true, "INNER": true}

func isSetOp(t lexer.Token) bool {
	w := lex.WordOf(t)
	return w == "UNION" || w == "INTERSECT" || w == "EXCEPT"
}

// sqlValueError returns an error if t and the token after it form an unsupported literal, such as
// GoogleSQL's or Spark's r'…'. Otherwise it returns nil.
func sqlValueError(t, ahead lexer.Token) *Diagnostic {
	switch ahead.Type {
	case lex.String, lex.Quoted, lex.Number, lex.Unit:
	default:
		return nil
	}
	word := strings.ToUpper(t.Value)
	n := sqlConstruct{name: word + "'…'"}
	switch {
	case word == "INTERVAL" && ahead.Type == lex.Unit:
		return diagAt(t.Pos, after(ahead), "a duration literal with a unit does not need INTERVAL",
			"write "+ahead.Value)
	case (word == "DATE" || word == "TIMESTAMP" || word == "DATETIME") && ahead.Type == lex.Quoted &&
		strings.HasPrefix(ahead.Value, `"`):
		return diagAt(ahead.Pos, after(ahead), "strings must be enclosed in single quotes",
			fmt.Sprintf("write %s '%s'", word, lex.Unquote(ahead.Value)))
	case ahead.Type != lex.String || after(t) != ahead.Pos && len(word) < 3:
		return nil
	case word == "R", word == "RB", word == "BR":
		n.instead = "write '…'; backslashes in strings are already literal"
	case word == "B":
		n.instead = "write '…'::BYTES"
	case typesOfText[word]:
		return nil
	default:
		return nil
	}
	return n.at(t.Pos, after(ahead))
}

// typesOfText lists the types, besides DATE, TIMESTAMP and DATETIME, that can prefix a string to
// form a typed literal.
var typesOfText = map[string]bool{
	"NUMERIC": true, "DECIMAL": true, "TIMESTAMPTZ": true, "JSON": true, "JSONB": true, "BYTEA": true, "TEXT": true,
	"VARCHAR": true, "BOOL": true, "BOOLEAN": true,
	"INT": true, "INTEGER": true, "BIGINT": true, "SMALLINT": true, "INT2": true, "INT4": true, "INT8": true,
	"FLOAT": true, "FLOAT4": true, "FLOAT8": true, "REAL": true,
	"OID": true, "REGCLASS": true, "REGTYPE": true, "TIME": true, "UUID": true, "BLOB": true,
}

// sqlArgument returns an error if t starts an unsupported SQL clause inside the arguments of a
// function, and nil otherwise.
func sqlArgument(t lexer.Token, function string) *Diagnostic {
	var n sqlConstruct
	function = strings.ToUpper(function)
	switch word := strings.ToUpper(t.Value); {
	case startsPipeline(t) && function == "ARRAY":
		n = sqlConstruct{"ARRAY(query)", "write (FROM … AGGREGATE list(x))"}
	case startsPipeline(t) && (function == "ANY" || function == "SOME" || function == "ALL"):
		n = sqlConstruct{function + "(query)", "write IN (FROM …), or compare with (FROM … AGGREGATE min(x))"}
	case word == "AS" && function == "STRUCT":
		n = sqlConstruct{"STRUCT(x AS a)", "write {a: x}"}
	case word == "AS" && function == "SAFE_CAST":
		n = sqlConstruct{"SAFE_CAST", "write TRY_CAST(x AS type)"}
	case word == "LIMIT":
		n = sqlConstruct{"LIMIT inside a function", "write list_slice(list(x ORDER BY k), 1, n)"}
	case word == "HAVING":
		n = sqlConstruct{"HAVING inside a function", "write arg_max(x, y) or arg_min(x, y)"}
	case word == "FORMAT":
		n = sqlConstruct{"FORMAT in CAST", "write strftime(x, '%Y') or strptime(x, '%Y')"}
	default:
		return nil
	}
	return n.at(t.Pos, after(t))
}

// mayBeName reports whether two adjacent words may have been meant as a single name that contains a
// space. The error's current hint is passed in to identify the verb.
func mayBeName(hint string, words ...lexer.Token) bool {
	for _, t := range words {
		switch strings.ToUpper(t.Value) {
		case "ASC", "DESC", "NULLS", "FIRST", "LAST":
			return false
		}
	}
	return hint == strayHint("TRANSFORM") || hint == strayHint("FILTER") || hint == strayHint("SORT") ||
		hint == strayHint("DROP")
}

// addHintsFromTokens adds hints to errors whose cause is visible only from the preceding tokens.
func addHintsFromTokens(diags []*Diagnostic, toks []lexer.Token) []*Diagnostic {
	if len(diags) == 0 {
		return nil
	}
	errorsAt := indexByOffset(diags)
	if isComment := func(t lexer.Token) bool { return t.Type == lex.Comment }; slices.ContainsFunc(toks, isComment) {
		toks = slices.DeleteFunc(slices.Clone(toks), isComment)
	}
	var prev lexer.Token
	for at, t := range toks {
		for _, i := range errorsAt[t.Pos.Offset] {
			if i >= MaxShownErrors { // this error will not be shown, so skip the potentially slow hint
				return diags
			}
			d := diags[i]
			file := barePathError(d, toks, at)
			switch {
			case file != nil:
				diags[i] = file
			case addOptionHint(d, toks, at):
			case lex.WordOf(prev) == "FOLLOW" && strings.EqualFold(t.Value, "WATERMARK"):
				diags[i] = diagAt(t.Pos, after(t), "WATERMARK requires EVENT TIME",
					"write FOLLOW EVENT TIME column WATERMARK 5s")
			case prev.Type == lex.Ident && t.Type == lex.Ident && d.expected == expectedVerbEnd &&
				mayBeName(d.Hint, prev, t):
				d.Hint += fmt.Sprintf(`; write "%s %s" if this is a single name`, prev.Value, t.Value)
			case prev.Type == lex.Op && prev.Value == "," && d.expectsConstruct() && !startsExpr(t):
				d.Hint = "remove the trailing comma"
			case t.Type == lex.Op && t.Value == ":" && d.expected == expectedExpr:
				d.Hint = useParam
			case t.Value == ">" && prev.Value == "<=" && after(prev) == t.Pos:
				diags[i] = sqlConstruct{"<=>", "write x IS NOT DISTINCT FROM y"}.at(prev.Pos, after(t))
			}
		}
		prev = t
	}
	return diags
}
