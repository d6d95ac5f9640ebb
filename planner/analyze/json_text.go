package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// The JSON functions return STRING, and clients and files depend on that type. The
// types.Type.HoldsJSON flag tracks such strings through columns, lists and structs, so that
// JSON-aware functions can convert them to JSON.

var (
	jsonProducers = []string{
		"json_object", "json_array", "to_json", "json", "json_extract",
		"jsonb_extract_path", "json_set", "json_insert", "json_replace", "jsonb_set", "json_remove", "json_merge_patch",
		"json_strip_nulls", "jsonb_concat", "jsonb_delete",
	}
	jsonEmbedders = []string{"json_object", "json_array", "to_json", "json_quote", "array_to_json", "row_to_json"}
	jsonIndexers  = []string{"list_extract", "list_element", "array_extract", "struct_extract"}
)

// markJSONText sets HoldsJSON in the type of a call that returns JSON text or a list of JSON texts.
func markJSONText(x expr.Expr) expr.Expr {
	call, ok := x.(*expr.Call)
	if !ok || !slices.Contains(jsonProducers, call.Fn) {
		return x
	}
	marked, text := *call, types.STRING
	text.HoldsJSON = true
	if marked.T = text; call.T.Kind == types.List {
		marked.T = types.ListOf(text)
	}
	return &marked
}

// adaptToJSONText rewrites a call that has JSON text among its arguments. A function that builds
// JSON embeds the text as JSON. A subscript or field access becomes json_extract, whose indexes
// start at 0.
func adaptToJSONText(fn string, args []expr.Expr) (string, []expr.Expr) {
	if !slices.ContainsFunc(args, func(x expr.Expr) bool { return x.Type().ContainsJSONText() }) {
		return fn, args
	}
	switch name := strings.ToLower(fn); {
	case slices.Contains(jsonIndexers, name) && args[0].Type().HoldsJSON:
		return "json_extract", args
	case slices.Contains(jsonEmbedders, name):
		args = slices.Clone(args)
		for i, x := range args {
			if isKey := name == "json_object" && i%2 == 0; !isKey {
				args[i] = asJSON(x)
			}
		}
	}
	return fn, args
}

// embedJSONText converts the value argument of an aggregate that builds JSON, if it is JSON text.
func embedJSONText(aggregate string, args []expr.Expr) {
	if last := len(args) - 1; last >= 0 && strings.HasPrefix(strings.ToLower(aggregate), "json") {
		args[last] = asJSON(args[last])
	}
}

// asJSON converts all JSON text within x to the JSON type.
func asJSON(x expr.Expr) expr.Expr {
	switch t := x.Type(); {
	case !t.ContainsJSONText():
		return x
	case t.Kind == types.List:
		return expr.MustBuild(expr.NewLambda("list_transform", x, []string{"x"},
			asJSON(&expr.Element{Name: "x", T: *t.Elem})))
	case t.Kind == types.Struct:
		names, values := make([]string, len(t.Fields)), make([]expr.Expr, len(t.Fields))
		for i, f := range t.Fields {
			names[i], values[i] = f.Name, asJSON(expr.MustCall("struct_extract", x, expr.Constant(f.Name)))
		}
		converted := expr.MustBuild(expr.NewStruct(names, values))
		return expr.MustBuild(expr.NewCase([]expr.When{{If: not(expr.MustCall("is_null", x)), Then: converted}}, nil))
	}
	if call, ok := x.(*expr.Call); ok && slices.Contains(jsonProducers, call.Fn) {
		return expr.MustCall("parse_json", x)
	}
	return parsedIfValid(x) // UNION, CASE and coalesce may have mixed in plain text
}

// parseJSONFields prepares a struct for a cast that turns some of its STRING fields into JSON. It
// parses those fields, as a cast of the string itself does. Text that is not valid JSON becomes a
// JSON string.
func (a *Analyzer) parseJSONFields(x expr.Expr, to types.Type) expr.Expr {
	from := x.Type()
	sources, ok := types.FieldSources(from, to)
	var parsed []int
	for i, source := range sources {
		if ok && source >= 0 && from.Fields[source].Type.Kind == types.String && to.Fields[i].Type.Kind == types.Json {
			parsed = append(parsed, source)
		}
	}
	if len(parsed) == 0 {
		return x
	}
	return a.evaluatedOnce(x, func(x expr.Expr) expr.Expr {
		names, fields := make([]string, len(from.Fields)), fieldsOf(x)
		for i, f := range from.Fields {
			if names[i] = f.Name; slices.Contains(parsed, i) {
				fields[i] = parsedIfValid(fields[i])
			}
		}
		return unlessNull(x, expr.MustBuild(expr.NewStruct(names, fields)))
	})
}

// parsedIfValid converts a string to JSON. If the text is not valid JSON, it becomes a JSON string.
func parsedIfValid(x expr.Expr) expr.Expr {
	return expr.MustBuild(expr.NewCase([]expr.When{
		{If: expr.MustCall("json_valid", x), Then: expr.MustCall("parse_json", x)},
	}, mustCast(x, types.JSON)))
}
