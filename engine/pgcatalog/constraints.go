package pgcatalog

import (
	"fmt"
	"slices"
	"strings"
)

// This file builds the rows that describe constraints and default values.

// columnNumbers returns the 1-based positions of columns, as the text of a list.
func (t *UserTable) columnNumbers(names []string) string {
	numbers := make([]string, len(names))
	for i, name := range names {
		numbers[i] = fmt.Sprint(1 + slices.Index(t.Columns.Names(), name))
	}
	return "[" + strings.Join(numbers, ",") + "]"
}

// objectOID returns the OID of something that belongs to the table, such as a constraint.
func (t *UserTable) objectOID(kind, name string) int64 { return oidOf(fmt.Sprint(t.oid, kind, name)) }

func defaultRows(s *session) (rows []row) {
	for _, t := range s.tables {
		for i, f := range t.Columns {
			if value := t.Constraints.Columns[f.Name].Default; value != nil {
				rows = append(rows, row{
					"oid": t.objectOID("default", f.Name), "adrelid": t.oid, "adnum": i + 1, "adbin": value.Text,
				})
			}
		}
	}
	return rows
}

func constraintRows(s *session) (rows []row) {
	for _, t := range s.tables {
		add := func(name, kind string) row {
			rows = append(rows, row{
				"oid": t.objectOID("constraint", name), "conname": name, "connamespace": schemaOID(t.Schema),
				"contype": kind, "convalidated": true, "conrelid": t.oid, "conislocal": true,
			})
			return rows[len(rows)-1]
		}
		for _, k := range t.Constraints.Keys {
			r := add(k.Name, "u")
			if r["conkey"], r["conindid"] = t.columnNumbers(k.Columns), t.objectOID("index", k.Name); k.Primary {
				r["contype"] = "p"
			}
		}
		for _, c := range t.Constraints.Checks {
			add(c.Name, "c")["conbin"] = c.Expr.Text
		}
	}
	return rows
}

// quoteName quotes a name unless it consists of lowercase letters, underscores and later digits.
func quoteName(name string) string {
	if name != "" && name[0] > '9' && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz_0123456789") == "" {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

func columnList(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = quoteName(name)
	}
	return "(" + strings.Join(quoted, ", ") + ")"
}

func (t *UserTable) indexDefinition(name string, columns []string) string {
	return fmt.Sprintf("CREATE UNIQUE INDEX %s ON %s.%s USING btree %s",
		quoteName(name), quoteName(t.Schema), quoteName(t.Name), columnList(columns))
}

func indexDefinitionRows(s *session) (rows []row) {
	for _, t := range s.tables {
		for _, k := range t.Constraints.Keys {
			rows = append(rows, row{
				"schemaname": t.Schema, "tablename": t.Name, "indexname": k.Name,
				"indexdef": t.indexDefinition(k.Name, k.Columns),
			})
		}
	}
	return rows
}

// constraintTextRows holds the results of pg_get_constraintdef and pg_get_indexdef. The key of an
// index's nth column is the OID of the index plus n << 32.
func constraintTextRows(s *session) (rows []row) {
	for _, t := range s.tables {
		add := func(name, text string) {
			rows = append(rows, row{"oid": t.objectOID("constraint", name), "definition": text})
		}
		for _, k := range t.Constraints.Keys {
			kind, index := "UNIQUE ", t.objectOID("index", k.Name)
			if k.Primary {
				kind = "PRIMARY KEY "
			}
			add(k.Name, kind+columnList(k.Columns))
			rows = append(rows, row{"oid": index, "definition": t.indexDefinition(k.Name, k.Columns)})
			for i, name := range k.Columns {
				rows = append(rows, row{"oid": index + int64(i+1)<<32, "definition": quoteName(name)})
			}
		}
		for _, c := range t.Constraints.Checks {
			add(c.Name, "CHECK ("+c.Expr.Text+")")
		}
	}
	return rows
}

// indexRows lists an index for each key, because that is where many clients look for keys.
func indexRows(s *session) (rows []row) {
	for _, t := range s.tables {
		for _, k := range t.Constraints.Keys {
			zeros := "[0" + strings.Repeat(",0", len(k.Columns)-1) + "]"
			rows = append(rows, row{
				"indoption": zeros, "indclass": zeros, "indcollation": zeros,
				"indexrelid": t.objectOID("index", k.Name), "indrelid": t.oid, "indnatts": len(k.Columns),
				"indnkeyatts": len(k.Columns), "indisunique": true, "indisprimary": k.Primary, "indimmediate": true,
				"indisvalid": true, "indisready": true, "indislive": true, "indkey": t.columnNumbers(k.Columns),
			})
		}
	}
	return rows
}

func (s *session) newConstraintRow(t *UserTable, name string) row {
	return row{
		"constraint_catalog": s.Database, "constraint_schema": t.Schema, "constraint_name": name,
		"table_catalog": s.Database, "table_schema": t.Schema, "table_name": t.Name,
	}
}

func tableConstraintRows(s *session) (rows []row) {
	for _, t := range s.tables {
		add := func(name, kind string) {
			r := s.newConstraintRow(&t, name)
			r["constraint_type"], r["is_deferrable"], r["initially_deferred"], r["enforced"] = kind, "NO", "NO", "YES"
			rows = append(rows, r)
		}
		for _, k := range t.Constraints.Keys {
			if k.Primary {
				add(k.Name, "PRIMARY KEY")
			} else {
				add(k.Name, "UNIQUE")
			}
		}
		for _, c := range t.Constraints.Checks {
			add(c.Name, "CHECK")
		}
	}
	return rows
}

func keyColumnRows(s *session) (rows []row) {
	for _, t := range s.tables {
		for _, k := range t.Constraints.Keys {
			for i, column := range k.Columns {
				r := s.newConstraintRow(&t, k.Name)
				r["column_name"], r["ordinal_position"] = column, i+1
				rows = append(rows, r)
			}
		}
	}
	return rows
}
