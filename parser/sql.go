package parser

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// sqlConstruct is a construct of SQL that RQL writes in another way: its name in SQL, and
// the text to write instead.
type sqlConstruct struct{ name, instead string }

func (n sqlConstruct) at(start, end lexer.Position) *Diagnostic {
	return diagAt(start, end, "RQL has no "+n.name, n.instead)
}

const (
	useInto   = "end the pipeline with INTO 'name.parquet'"
	useLet    = "write LET name = (FROM …); before it"
	useUnnest = "write UNNEST list AS x, a verb of its own"
	useOrder  = "columns meet by position: SELECT them in one order on both sides"
	useLimit  = "write LIMIT n for the first n rows"
	useLower  = "text is ordered by its bytes; SORT lower(x) ignores case"
	useParam  = "a parameter is written $name and given by --param name=value"
)

// sqlVerbs are the pipe operators and clauses of GoogleSQL and Spark that RQL does not have.
var sqlVerbs = map[string]sqlConstruct{
	"WINDOW":    {"WINDOW", "write EXTEND sum(x) OVER (PARTITION BY …) AS s"},
	"LATERAL":   {"LATERAL as a verb", "write JOIN LATERAL (…), or UNNEST list AS x"},
	"CALL":      {"CALL", "a table function stands behind FROM, as in FROM range(10)"},
	"WITH":      {"WITH", useLet},
	"RECURSIVE": {"recursion", "FROM range(n) makes a row for each number"},
	"IF":        {"IF", "choose values by CASE, rows by FILTER"},
	"FORK":      {"FORK", "name the pipeline with LET, and read it in a statement for each branch"},
	"LOG":       {"LOG", "TEE INTO 'name.jsonl' writes what passes"},
	"FINISH":    {"FINISH", "a pipeline that ends with INTO gives no rows"},
	"CREATE":    {"CREATE TABLE", useInto}, "EXPORT": {"EXPORT DATA", useInto}, "INSERT": {"INSERT as a verb", "write INSERT INTO t FROM …, or end the pipeline with INTO 'name.csv' (mode = 'append')"},
	"DESCRIBE": {"DESCRIBE as a verb", "write DESCRIBE (FROM …)"}, "STATIC_DESCRIBE": {"STATIC_DESCRIBE", "write DESCRIBE (FROM …)"},
	"MATCH_RECOGNIZE": {"MATCH_RECOGNIZE", "compare a row with its neighbours by lag(x) and lead(x) OVER (…)"},
	"MINUS":           {"MINUS", "write EXCEPT"},
	"CLUSTER":         {"CLUSTER BY", "rows are distributed for you; SORT defines an order"},
	"DISTRIBUTE":      {"DISTRIBUTE BY", "rows are distributed for you; SORT defines an order"},
	"COLLATE":         {"COLLATE", useLower},
	"MATCHES":         {"MATCHES", "write ~"},
	"RLIKE":           {"RLIKE", "write x ~ 're'"}, "REGEXP": {"REGEXP", "write x ~ 're'"},
	"DIV": {"DIV", "write x // y"}, "ESCAPE": {"ESCAPE", "write x ~ 're', where a backslash escapes"},
	"FOR":  {"FOR SYSTEM_TIME", "a file is read as it is now"},
	"HEAD": {"HEAD", useLimit}, "TOP": {"TOP", useLimit}, "TAKE": {"TAKE", useLimit},
	"TAIL": {"TAIL", "SORT the other way and write LIMIT n"},
}

// sqlVerbError returns the error about a verb or clause of SQL, or nil. A word that
// nothing follows may as well be an alias, unless it stands behind a pipe.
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
	return n.at(t.Pos, after(t))
}

// checkKeys refuses a key that means something else in SQL: the number of a column.
func checkKeys(v *ast.Aggregate) *Diagnostic {
	for _, k := range slices.Concat(v.Keys, v.Alone) {
		if x, ok := k.Expr.(*ast.NumberLit); ok && k.Alias == nil {
			return At(x, "name the column", "BY %s groups by a constant", x.Text)
		}
	}
	return nil
}

// sqlPrefix recognises the clauses of SQL that stand right behind a verb.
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
		return sqlConstruct{verb + " AS VALUE", "write the item alone"}.at(second.Pos, after(third))
	case verb == "SORT" && word == "BY":
		return sqlConstruct{"SORT BY", "write SORT keys, or ORDER BY keys"}.at(first.Pos, after(second))
	case verb == "TEE" && (second.Value == "(" || isPipe(second)):
		return sqlConstruct{"TEE of pipelines", "write TEE INTO 'name.jsonl', or name the pipeline with LET and read it twice"}.at(first.Pos, after(first))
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

// sqlValueError recognises values as GoogleSQL and Spark write them where ours cannot stand: t, then ahead.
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
		return diagAt(t.Pos, after(ahead), "a duration with its unit needs no INTERVAL", "write "+ahead.Value)
	case (word == "DATE" || word == "TIMESTAMP" || word == "DATETIME") && ahead.Type == lex.Quoted && strings.HasPrefix(ahead.Value, `"`):
		return diagAt(ahead.Pos, after(ahead), "text is written in single quotes", fmt.Sprintf("write %s '%s'", word, lex.Unquote(ahead.Value)))
	case ahead.Type != lex.String || after(t) != ahead.Pos && len(word) < 3:
		return nil
	case word == "R", word == "RB", word == "BR":
		n.instead = "write '…': a backslash stands for itself"
	case word == "B":
		n.instead = "write '…'::BYTES"
	case typesOfText[word]:
		return nil
	default:
		return nil
	}
	return n.at(t.Pos, after(ahead))
}

// typesOfText are those that may stand before a text, which they read, beside DATE, TIMESTAMP and DATETIME.
var typesOfText = map[string]bool{
	"NUMERIC": true, "DECIMAL": true, "TIMESTAMPTZ": true, "JSON": true, "JSONB": true, "BYTEA": true, "TEXT": true, "VARCHAR": true, "BOOL": true, "BOOLEAN": true,
	"INT": true, "INTEGER": true, "BIGINT": true, "SMALLINT": true, "INT2": true, "INT4": true, "INT8": true, "FLOAT": true, "FLOAT4": true, "FLOAT8": true, "REAL": true,
	"OID": true, "REGCLASS": true, "REGTYPE": true,
}

// sqlArgument returns advice about a clause of SQL inside the arguments of a function.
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

// mayBeName reports whether two words where one could stand may have been meant as
// one name; hint is the advice for other cases.
func mayBeName(hint string, words ...lexer.Token) bool {
	for _, t := range words {
		switch strings.ToUpper(t.Value) {
		case "ASC", "DESC", "NULLS", "FIRST", "LAST":
			return false
		}
	}
	return hint == strayHint("TRANSFORM") || hint == strayHint("FILTER") || hint == strayHint("SORT") || hint == strayHint("DROP")
}

// addHintsFromTokens adds what to do to errors that only the tokens before them explain.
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
			if i >= MaxShownErrors { // never shown, and a hint may scan the whole statement
				return diags
			}
			d := diags[i]
			file := barePathError(d, toks, at)
			switch {
			case file != nil:
				diags[i] = file
			case addOptionHint(d, toks, at):
			case prev.Type == lex.Ident && t.Type == lex.Ident && d.expected == expectedVerbEnd && mayBeName(d.Hint, prev, t):
				d.Hint += fmt.Sprintf(`; "%s %s" would be one name`, prev.Value, t.Value)
			case prev.Type == lex.Op && prev.Value == "," && d.expectsConstruct() && !startsExpr(t):
				d.Hint = "leave out the comma before it"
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
