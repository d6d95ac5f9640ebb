package pgcatalog

import (
	_ "embed"
	"maps"
	"slices"
	"strings"
	"sync"
)

//go:embed keywords.txt
var keywordsText string

func keywordRows(*session) (rows []row) {
	kinds := map[string]string{
		"U": "unreserved", "C": "unreserved (cannot be function or type name)",
		"T": "reserved (can be function or type name)", "R": "reserved",
	}
	for f := range records(keywordsText) {
		for _, word := range f[1:] {
			rows = append(rows, row{
				"word": word, "catcode": f[0], "catdesc": kinds[f[0]], "barelabel": true,
				"baredesc": "can be bare label",
			})
		}
	}
	slices.SortFunc(rows, func(a, b row) int { return strings.Compare(a["word"].(string), b["word"].(string)) })
	return rows
}

// sqlNames maps type OIDs to SQL names, for the types whose SQL name differs from their name in
// pg_type.
var sqlNames = map[int64]string{
	16: "boolean", 17: "bytea", 18: `"char"`, 19: "name", 20: "bigint", 21: "smallint", 23: "integer", 25: "text",
	114: "json", 700: "real", 701: "double precision",
	1042: "character", 1043: "character varying", 1082: "date", 1083: "time without time zone",
	1114: "timestamp without time zone",
	1184: "timestamp with time zone", 1186: "interval", 1266: "time with time zone", 1700: "numeric", 2950: "uuid",
}

// typeNames maps type OIDs to their names in pg_type.
var typeNames = sync.OnceValue(func() map[int64]string {
	names := map[int64]string{}
	for f := range records(typesText) {
		names[number(f[0])] = f[1]
	}
	return names
})

// TypeName returns the name of a type as format_type does, such as "bigint" or "text[]". It returns
// "???" for an unknown OID.
func TypeName(oid int64) string {
	for f := range records(typesText) {
		if number(f[0]) != oid {
			continue
		}
		if elem := number(f[9]); f[6] == "A" && elem != 0 && f[1][0] == '_' {
			return TypeName(elem) + "[]"
		}
		if name := sqlNames[oid]; name != "" {
			return name
		}
		return f[1]
	}
	return "???"
}

func settingRows(s *session) (rows []row) {
	settings := maps.Clone(s.Settings())
	// These settings are used by current_database() and current_user.
	settings["rainsql.database"], settings["rainsql.user"] = s.Database, s.User
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		value := settings[name]
		rows = append(rows, row{
			"name": name, "setting": value, "context": "user", "vartype": "string", "source": "default",
			"boot_val": value, "reset_val": value,
		})
	}
	return rows
}
