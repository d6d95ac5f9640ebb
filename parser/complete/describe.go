package complete

// Describe returns a short description of w, or "" if w needs none.
func Describe(w Word) string {
	if !w.Verb {
		return ""
	}
	if v := softVerb(w.Text); v != nil {
		return v.Summary
	}
	return descriptions[w.Text]
}

var descriptions = map[string]string{
	"FROM": "reads a source", "LET": "names a pipeline", "EXPLAIN": "shows the query plan",
	"DESCRIBE":        "lists the columns of a source",
	"SUMMARIZE":       "computes statistics for each column",
	"SHOW":            "lists files, functions, settings, or cluster nodes, jobs and tasks",
	"CREATE FUNCTION": "defines a function", "DROP FUNCTION": "removes a function",
	"FILTER": "keeps rows that match a condition", "WHERE": "keeps rows that match a condition",
	"TRANSFORM": "selects and computes columns", "SELECT": "selects and computes columns", "EXTEND": "adds columns",
	"SET": "replaces columns, or changes a setting", "DROP": "removes columns", "RENAME": "renames columns",
	"AGGREGATE": "computes one row per group", "GROUP BY": "computes one row per group",
	"JOIN": "combines matching rows", "INNER JOIN": "combines matching rows",
	"LEFT JOIN":  "joins, keeping unmatched left rows",
	"RIGHT JOIN": "joins, keeping unmatched right rows", "FULL JOIN": "joins, keeping unmatched rows of both sides",
	"SEMI JOIN": "keeps left rows that have a match", "ANTI JOIN": "keeps left rows that have no match",
	"CROSS JOIN": "combines every pair of rows",
	"DISTINCT":   "removes duplicate rows", "SORT": "sorts the rows", "ORDER BY": "sorts the rows",
	"LIMIT": "keeps the first n rows",
	"UNION": "keeps rows from either input", "INTERSECT": "keeps rows found in both inputs",
	"EXCEPT":    "removes rows found in another input",
	"ASOF JOIN": "joins the latest row of another source",
	"UNNEST":    "expands a list into rows", "TEE INTO": "writes the rows and passes them through",
	"EVENT TIME": "sets the event time column, which drives the watermark",
	"AS":         "sets a table alias", "INTO": "writes the rows",
}
