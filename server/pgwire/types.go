package pgwire

import (
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/expr/types"
)

// The types of PostgreSQL that results and parameters have, by their numbers in pg_type.
const (
	oidBool        = 16
	oidBytea       = 17
	oidChar        = 18
	oidName        = 19
	oidInt8        = 20
	oidInt2        = 21
	oidInt4        = 23
	oidText        = 25
	oidOID         = 26
	oidJSON        = 114
	oidFloat4      = 700
	oidFloat8      = 701
	oidUnknown     = 705
	oidBPChar      = 1042
	oidVarchar     = 1043
	oidDate        = 1082
	oidTimestamp   = 1114
	oidTimestamptz = 1184
	oidInterval    = 1186
	oidNumeric     = 1700
	oidUUID        = 2950
	oidJSONB       = 3802
)

// arrays has the types of elements and those of their arrays.
var arrays = [...]struct{ element, array uint32 }{
	{oidBool, 1000}, {oidBytea, 1001}, {oidInt8, 1016}, {oidInt2, 1005}, {oidInt4, 1007}, {oidText, 1009},
	{oidOID, 1028}, {oidJSON, 199}, {oidFloat4, 1021}, {oidFloat8, 1022}, {oidVarchar, 1015},
	{oidDate, 1182}, {oidTimestamp, 1115}, {oidTimestamptz, 1185}, {oidInterval, 1187}, {oidNumeric, 1231},
	{oidUUID, 2951}, {oidJSONB, 3807}, {oidName, 1003},
}

// arrayOf returns the type of arrays of a type; 0: there is none.
func arrayOf(oid uint32) uint32 {
	for _, a := range arrays {
		if a.element == oid {
			return a.array
		}
	}
	return 0
}

// columnType is how a client sees a type: its number, the bytes of a value (-1: they vary), and its modifier (-1: none).
type columnType struct {
	oid      uint32
	size     int16
	modifier int32
}

// typeOf returns the type of a column, as the catalogs have it.
func typeOf(t types.Type) columnType {
	oid, size, modifier := pgcatalog.TypeOID(t)
	return columnType{uint32(oid), int16(size), int32(modifier)}
}

// valueType returns the type of a parameter that a client declares; ok is false where its text reads as its place asks for.
func valueType(oid uint32) (t types.Type, ok bool) {
	switch oid {
	case oidBool:
		return types.BOOL, true
	case oidInt2:
		return types.INT16, true
	case oidInt4:
		return types.INT32, true
	case oidInt8:
		return types.INT, true
	case oidOID:
		return types.INT, true
	case oidFloat4:
		return types.FLOAT32, true
	case oidFloat8:
		return types.FLOAT, true
	case oidBytea:
		return types.BYTES, true
	case oidDate:
		return types.DATE, true
	case oidTimestamp:
		return types.DATETIME, true
	case oidTimestamptz:
		return types.TIMESTAMP, true
	case oidInterval:
		return types.INTERVAL, true
	}
	return types.Type{}, false
}

// describeColumns makes the description of rows. The last format is that of all columns behind it.
func describeColumns(columns types.Schema, formats []int16) *pgproto3.RowDescription {
	m := &pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, len(columns))}
	for i, c := range columns {
		t := typeOf(c.Type)
		m.Fields[i] = pgproto3.FieldDescription{Name: []byte(c.Name), DataTypeOID: t.oid, DataTypeSize: t.size, TypeModifier: t.modifier, Format: formatOf(formats, i)}
	}
	return m
}

// formatOf returns the format of a value: 0 is text, 1 is binary. One format is that of all, and none is text.
func formatOf(formats []int16, i int) int16 {
	switch {
	case len(formats) == 1:
		return formats[0]
	case i < len(formats):
		return formats[i]
	}
	return 0
}
