// Package tabledef describes the constraints and defaults of a table.
//
// A definition is stored as JSON in the footer of the table's Parquet file, so that it changes
// atomically with the rows and is included in copies and backups. The JSON is a stored format.
package tabledef

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// A Definition holds what a table declares besides the names and types of its columns. The zero
// value describes a table without constraints.
type Definition struct {
	Columns map[string]Column `json:"columns,omitempty"` // by exact name
	Keys    []Key             `json:"keys,omitempty"`
	Checks  []Check           `json:"checks,omitempty"`
	Query   string            `json:"query,omitempty"` // the query of a materialized view
}

// A Column holds the properties of one column.
type Column struct {
	NotNull  bool  `json:"not_null,omitempty"`
	Default  *Expr `json:"default,omitempty"`
	Identity bool  `json:"identity,omitempty"`  // the default is the successor of the largest value
	AnyScale bool  `json:"any_scale,omitempty"` // declared as NUMERIC without a scale, so the scale may grow
}

// A Key is a PRIMARY KEY or UNIQUE constraint.
type Key struct {
	Name    string   `json:"name"`
	Columns []string `json:"columns"`
	Primary bool     `json:"primary,omitempty"`
}

// A Check is a CHECK constraint.
type Check struct {
	Name string `json:"name"`
	Expr Expr   `json:"expr"`
}

// An Expr is the source text of an expression.
type Expr struct {
	Text     string `json:"text"`
	Postgres bool   `json:"postgres,omitempty"` // the text is in the PostgreSQL dialect
}

// Decode parses the result of Encode. It rejects unknown fields, because a writer that ignored a
// constraint of a later release would violate it.
func Decode(text string) (d Definition, err error) {
	if text == "" {
		return d, nil
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&d); err != nil {
		return d, fmt.Errorf("the table's definition is damaged or is from a later release: %w", err)
	}
	return d, nil
}

// Encode returns the stored form of d, which is "" for the zero value.
func (d *Definition) Encode() string {
	text, _ := json.Marshal(d) // all fields can be encoded
	if string(text) == "{}" {
		return ""
	}
	return string(text)
}

// Change calls f to modify the properties of a column.
func (d *Definition) Change(column string, f func(*Column)) {
	c := d.Columns[column]
	if f(&c); c == (Column{}) {
		delete(d.Columns, column)
		return
	}
	if d.Columns == nil {
		d.Columns = map[string]Column{}
	}
	d.Columns[column] = c
}

// HasConstraint reports whether a key or a check has the given name, ignoring case.
func (d *Definition) HasConstraint(name string) bool {
	return slices.ContainsFunc(d.Keys, func(k Key) bool { return strings.EqualFold(k.Name, name) }) ||
		slices.ContainsFunc(d.Checks, func(c Check) bool { return strings.EqualFold(c.Name, name) })
}

// DropConstraint removes the key or check with the given name, ignoring case.
func (d *Definition) DropConstraint(name string) {
	d.Keys = slices.DeleteFunc(d.Keys, func(k Key) bool { return strings.EqualFold(k.Name, name) })
	d.Checks = slices.DeleteFunc(d.Checks, func(c Check) bool { return strings.EqualFold(c.Name, name) })
}

// PrimaryKey returns the columns of the primary key, or nil.
func (d *Definition) PrimaryKey() []string {
	for _, k := range d.Keys {
		if k.Primary {
			return k.Columns
		}
	}
	return nil
}

// RenameColumn updates the properties and keys of a column. It does not change any checks.
func (d *Definition) RenameColumn(from, to string) {
	moved := d.Columns[from]
	delete(d.Columns, from)
	d.Change(to, func(c *Column) { *c = moved })
	for _, k := range d.Keys {
		if i := slices.Index(k.Columns, from); i >= 0 {
			k.Columns[i] = to
		}
	}
}

// DropColumn removes the properties of a column and the keys that include it.
func (d *Definition) DropColumn(name string) {
	delete(d.Columns, name)
	d.Keys = slices.DeleteFunc(d.Keys, func(k Key) bool { return slices.Contains(k.Columns, name) })
}
