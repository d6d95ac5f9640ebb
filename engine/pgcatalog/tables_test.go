package pgcatalog

import "testing"

// noTables is a Source without user tables.
type noTables struct{}

func (noTables) Schemas() ([]string, error)           { return nil, nil }
func (noTables) Client() *Client                      { return nil }
func (noTables) UserTables(bool) ([]UserTable, error) { return nil, nil }

func TestEachTable(t *testing.T) {
	for _, r := range relations() {
		found, ok, err := Table(r.Schema+"."+r.Name, noTables{})
		if err != nil || !ok || len(found.Schema) == 0 {
			t.Errorf("%s.%s: %t, %v", r.Schema, r.Name, ok, err)
		}
	}
	if _, ok, err := Table("information_schema.pg_class", noTables{}); ok || err != nil {
		t.Errorf("pg_class in another schema: %t, %v", ok, err)
	}
	if _, ok, err := Table("pg_catalog.pg_none", noTables{}); ok || err != nil {
		t.Errorf("pg_none: %t, %v", ok, err)
	}
}
