package pgcatalog

import (
	_ "embed"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/expr/types"
)

//go:embed types.txt
var typesText string

//go:embed functions.txt
var functionsText string

// typeColumns are the columns of types.txt.
var typeColumns = strings.Fields(`oid typname typnamespace typlen typbyval typtype typcategory typispreferred typsubscript typelem typarray typinput typoutput
	typreceive typsend typmodin typmodout typalign typstorage typbasetype typcollation`)

// typeRows are the rows of pg_type.
var typeRows = sync.OnceValue(func() (rows []row) {
	for f := range records(typesText) {
		r := row{"typowner": ownerOID, "typisdefined": true, "typdelim": ",", "typtypmod": -1}
		for i, name := range typeColumns {
			r[name] = f[i]
			if f[i] == "t" || f[i] == "f" {
				r[name] = f[i] == "t"
			}
		}
		rows = append(rows, r)
	}
	return rows
})

// functionRows are the rows of pg_proc. They describe the functions that pg_type refers to.
var functionRows = sync.OnceValue(func() (rows []row) {
	for f := range records(functionsText) {
		rows = append(rows, row{
			"oid": f[0], "proname": f[1], "pronargs": f[2], "prorettype": f[3], "pronamespace": catalogOID,
			"proowner": ownerOID, "prolang": 12,
			"prokind": "f", "provolatile": "i", "proparallel": "s", "proisstrict": true,
		})
	}
	return rows
})

// TypeOID returns the OID, value length and type modifier of the PostgreSQL type that corresponds
// to type t. Types without an equivalent map to json. The modifier encodes the precision and scale
// of a DECIMAL.
func TypeOID(t types.Type) (oid int64, length, modifier int) {
	if own := catalogTypes()[t.Catalog]; t.Catalog != "" && own.oid != 0 {
		return own.oid, own.length, -1
	}
	switch t.Domain {
	case types.TimeDomain:
		return 1083, 8, -1
	case types.UUIDDomain:
		return 2950, 16, -1
	}
	switch t.Kind {
	case types.Bool:
		return 16, 1, -1
	case types.Int8, types.Int16:
		return 21, 2, -1
	case types.Int32:
		return 23, 4, -1
	case types.Int64:
		return 20, 8, -1
	case types.Float32:
		return 700, 4, -1
	case types.Float64:
		return 701, 8, -1
	case types.Decimal:
		return 1700, -1, (t.Precision<<16 | t.Scale) + 4
	case types.Bytes:
		return 17, -1, -1
	case types.Date:
		return 1082, 4, -1
	case types.Timestamp:
		return 1184, 8, -1
	case types.Datetime:
		return 1114, 8, -1
	case types.Interval:
		return 1186, 16, -1
	case types.Json, types.Struct:
		return 114, -1, -1
	case types.List:
		if t.Elem.IsNested() { // nested lists may have unequal lengths, which PostgreSQL arrays cannot
			return 114, -1, -1
		}
		elem, _, modifier := TypeOID(*t.Elem)
		return arrayOf()[elem], -1, modifier
	}
	return 25, -1, -1
}

// arrayOf maps each type OID to the OID of its array type.
var arrayOf = sync.OnceValue(func() map[int64]int64 {
	arrays := map[int64]int64{}
	for f := range records(typesText) {
		arrays[number(f[0])] = number(f[10])
	}
	return arrays
})

// A catalogType describes a PostgreSQL type that appears only in catalog columns.
type catalogType struct {
	oid    int64
	length int
}

// catalogTypes maps type names to their OIDs and lengths.
var catalogTypes = sync.OnceValue(func() map[string]catalogType {
	all := map[string]catalogType{}
	for f := range records(typesText) {
		all[f[1]] = catalogType{number(f[0]), int(number(f[3]))}
	}
	return all
})
