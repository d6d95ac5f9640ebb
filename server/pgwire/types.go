package pgwire

import (
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/expr/types"
)

// OIDs from pg_type of the types used in results and parameters.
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
	oidTime        = 1083
	oidTimestamp   = 1114
	oidTimestamptz = 1184
	oidInterval    = 1186
	oidNumeric     = 1700
	oidUUID        = 2950
	oidJSONB       = 3802
)

// arrays pairs element type OIDs with their array type OIDs.
var arrays = [...]struct{ element, array uint32 }{
	{oidBool, 1000}, {oidBytea, 1001}, {oidInt8, 1016}, {oidInt2, 1005}, {oidInt4, 1007}, {oidText, 1009},
	{oidOID, 1028}, {oidJSON, 199}, {oidFloat4, 1021}, {oidFloat8, 1022}, {oidVarchar, 1015},
	{oidDate, 1182}, {oidTimestamp, 1115}, {oidTimestamptz, 1185}, {oidInterval, 1187}, {oidNumeric, 1231},
	{oidUUID, 2951}, {oidJSONB, 3807}, {oidName, 1003}, {oidTime, 1183},
}

// arrayOf returns the OID of the array type for oid, or 0 if it has none.
func arrayOf(oid uint32) uint32 {
	for _, a := range arrays {
		if a.element == oid {
			return a.array
		}
	}
	return 0
}

// columnType describes a type to clients: its OID, its size in bytes (-1 if variable) and its
// modifier (-1 if none).
type columnType struct {
	oid      uint32
	size     int16
	modifier int32
}

// typeOf returns the PostgreSQL type that the catalogs report for t.
func typeOf(t types.Type) columnType {
	oid, size, modifier := pgcatalog.TypeOID(t)
	return columnType{uint32(oid), int16(size), int32(modifier)}
}

// valueType returns the engine type for a parameter's declared OID. ok is false if the value should
// instead be parsed as the type that its context requires.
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
	case oidTime:
		return types.TIME, true
	case oidUUID:
		return types.UUID, true
	}
	return types.Type{}, false
}

// describeColumns returns the RowDescription for columns, using formatOf for their formats.
func describeColumns(columns types.Schema, formats []int16) *pgproto3.RowDescription {
	m := &pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, len(columns))}
	for i, c := range columns {
		t := typeOf(c.Type)
		m.Fields[i] = pgproto3.FieldDescription{
			Name: []byte(c.Name), DataTypeOID: t.oid, DataTypeSize: t.size, TypeModifier: t.modifier,
			Format: formatOf(formats, i),
		}
	}
	return m
}

// formatOf returns the format code of value i: 0 for text or 1 for binary. A single code applies to
// all values, and the default is text.
func formatOf(formats []int16, i int) int16 {
	switch {
	case len(formats) == 1:
		return formats[0]
	case i < len(formats):
		return formats[i]
	}
	return 0
}
