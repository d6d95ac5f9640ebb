package postgres

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// explainScan implements connector.Driver.ExplainScan.
func explainScan(o connect.Options, schema types.Schema, scan connect.Scan) string {
	info, err := infoOf(o)
	if err != nil || isChangelog(o) {
		return "snapshot, then logical replication"
	}
	return "PostgreSQL runs " + selectStatement(info, schema, pushableScan(o, scan),
		selectedColumns(scan, false), "…", nil)
}

// pushableScan removes the conditions that PostgreSQL cannot evaluate on its own values. These are
// conditions on the deletion flag, and NULL tests that can become true because of on_error =
// 'null'.
func pushableScan(o connect.Options, scan connect.Scan) connect.Scan {
	scan.Where = slices.DeleteFunc(slices.Clone(scan.Where), func(c connect.Condition) bool {
		return isChangelog(o) && c.Index == 0 || c.Op == connect.IsNull && o.OnError == "null"
	})
	return scan
}

// selectedColumns returns the indexes in the schema of the PostgreSQL columns that a scan reads.
func selectedColumns(scan connect.Scan, hasFlag bool) (list []int) {
	for _, c := range scan.Columns {
		if c.Index >= 0 && !(hasFlag && c.Index == 0) && !slices.Contains(list, c.Index) {
			list = append(list, c.Index)
		}
	}
	return list
}

// selectStatement returns a statement that selects the given columns. It includes the given
// conditions, plus those conditions of the scan that PostgreSQL evaluates in the same way as
// rainsql. The caller still filters the rows, so PostgreSQL may return too many rows but never too
// few.
func selectStatement(
	info sourceInfo, schema types.Schema, scan connect.Scan, columns []int, from string, conditions []string,
) string {
	// pushable returns a column and reports whether the column is read with its default type.
	pushable := func(index int) (column, bool) {
		i := info.find(schema[index].Name)
		if i < 0 {
			return column{}, false
		}
		_, isKnown := builtInType(info.Columns[i].OID, -1)
		return info.Columns[i], isKnown && info.Columns[i].Type.Equal(schema[index].Type)
	}
	for _, cond := range scan.Where {
		if c, ok := pushable(cond.Index); ok {
			conditions = append(conditions, info.condition(c, cond)...)
		}
	}
	for _, oneOf := range scan.OneOf {
		c, ok := pushable(oneOf.Index)
		literals := make([]string, len(oneOf.Values))
		for i := 0; ok && i < len(literals); i++ {
			literals[i], ok = info.literal(c, oneOf.Values[i])
		}
		if ok && len(literals) > 0 {
			conditions = append(conditions, quoteName(c.Name)+" IN ("+strings.Join(literals, ", ")+")")
		}
	}
	names := make([]string, len(columns))
	for i, index := range columns {
		names[i] = schema[index].Name
	}
	sql := strings.TrimSpace("SELECT "+quoteNames("", names)) + " FROM " + from
	if len(conditions) > 0 {
		sql += " WHERE " + strings.Join(conditions, " AND ")
	}
	return sql
}

// condition returns the SQL for a condition, or nothing if the condition must not be pushed down.
// For strings, only equality comparisons are pushed down, because their order depends on the
// collation.
func (info sourceInfo) condition(c column, cond connect.Condition) []string {
	name := quoteName(c.Name)
	operator := map[connect.Comparison]string{
		connect.Equal: "=", connect.Less: "<", connect.LessEqual: "<=", connect.Greater: ">",
		connect.GreaterEqual: ">=",
	}[cond.Op]
	switch literal, ok := info.literal(c, cond.Value); {
	case cond.Op == connect.IsNull:
		return []string{name + " IS NULL"}
	case cond.Op == connect.NotNull:
		return []string{name + " IS NOT NULL"}
	case !ok || operator == "" || c.Type.Kind == types.String && cond.Op != connect.Equal:
		return nil
	default:
		return []string{name + " " + operator + " " + literal}
	}
}

// These constants are the range of dates that rainsql and PostgreSQL format in the same way, in
// days since 1970.
const firstPlainDay, lastPlainDay = -719_162, 2_932_896

// literal formats the value of a connect.Condition as an SQL literal, provided that PostgreSQL can
// compare the value with the column.
func (info sourceInfo) literal(c column, value any) (_ string, ok bool) {
	typed := func(value []byte, name string) string { return name + " '" + string(value) + "'" }
	switch v := value.(type) {
	case bool:
		return strconv.FormatBool(v), true
	case float64:
		return typed(strconv.AppendFloat(nil, v, 'g', -1, 64), "float8"), true
	case decimal128.Num:
		return string(text.AppendDecimal(nil, v, c.Type.Scale)), true
	case int64:
		isPlain := v/microsPerDay > firstPlainDay && v/microsPerDay < lastPlainDay
		switch c.OID {
		case oidInt2, oidInt4, oidInt8:
			return fmt.Sprint(v), true
		case oidDate:
			return typed(text.AppendDate(nil, arrow.Date32(v)), "date"), v >= firstPlainDay && v <= lastPlainDay
		case oidTimestamp:
			return typed(text.AppendDatetime(nil, arrow.Timestamp(v)), "timestamp"), isPlain
		case oidTimestamptz:
			return typed(text.AppendTimestamp(nil, arrow.Timestamp(v)), "timestamptz"), isPlain
		}
	case string:
		switch c.OID {
		case oidText, oidVarchar, oidBpchar:
			isASCII := utf8.RuneCountInString(v) == len(v)
			return quoteText(v), utf8.ValidString(v) && !strings.Contains(v, "\x00") && (info.IsUTF8 || isASCII)
		case oidUUID:
			return quoteText(v), isCanonicalUUID(v)
		}
	}
	return "", false
}

func isCanonicalUUID(s string) bool {
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' || r >= 'a' && r <= 'f' {
			return '0'
		}
		return r
	}, s) == "00000000-0000-0000-0000-000000000000"
}
