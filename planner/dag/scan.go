package dag

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// Scan reads the splits of a source, which are assigned to its tasks on demand. Filter is an
// expression over the columns read and is applied during the scan.
type Scan struct {
	Path    string           `json:"path"`
	Options connect.Options  `json:"options"`
	Stored  types.Schema     `json:"stored"` // schema of the source at planning time
	Columns []connect.Column `json:"columns"`
	Names   []string         `json:"names"`
	Filter  *Expr            `json:"filter,omitempty"`
	All     bool             `json:"all,omitempty"` // the query selects every column
	// Kept is set if the scan reads the query's own saved state. Such rows are not counted as rows
	// read.
	Kept bool `json:"kept,omitempty"`
}

func (s *Scan) check(_ *graphChecker, _ []types.Type) ([]types.Type, error) {
	out := make([]types.Type, 0, len(s.Columns))
	if len(s.Names) != len(s.Columns) {
		return nil, fmt.Errorf("got %d names for %d columns", len(s.Names), len(s.Columns))
	}
	pseudo := append(connect.Pseudos(), connect.RejectPseudos()...)
	if err := s.checkRejectColumns(); err != nil {
		return nil, err
	}
	for _, col := range s.Columns {
		t, stored := col.TypeIn(s.Stored)
		switch i, known, _ := pseudo.Index(string(col.Pseudo)); {
		case col.Index == -1 && known && pseudo[i].Name == string(col.Pseudo) && col.Path == nil && col.Type == nil:
			out = append(out, pseudo[i].Type)
		case col.Pseudo == "" && stored:
			out = append(out, t)
		default:
			return nil, fmt.Errorf("invalid scan of column %d (%q)", col.Index, col.Pseudo)
		}
	}
	if s.Filter != nil {
		return out, checkCondition(s.Filter, out)
	}
	return out, nil
}

// checkRejectColumns checks that the columns of REJECTS INTO are either absent or last.
func (s *Scan) checkRejectColumns() error {
	at := slices.IndexFunc(s.Columns, func(c connect.Column) bool {
		return c.Pseudo == connect.PseudoRejectedText || c.Pseudo == connect.PseudoRejectedReason
	})
	if at >= 0 && (len(s.Columns) != at+2 || s.Columns[at].Pseudo != connect.PseudoRejectedText ||
		s.Columns[at+1].Pseudo != connect.PseudoRejectedReason) {
		return errors.New("the columns for rejected rows must be the last two columns of a scan")
	}
	return nil
}

func (s *Scan) describe(inputNames) string {
	cols := make([]string, len(s.Names))
	for i, name := range s.Names {
		cols[i] = s.Columns[i].Describe(name, s.Stored)
	}
	text := fmt.Sprintf("scan '%s' (%s) [%s]", s.Path, s.Options.Format, strings.Join(cols, ", "))
	if s.Filter != nil {
		text += " where " + expr.String(s.Filter.Expr)
	}
	if explain := registry.Lookup(s.Path).ExplainScan; explain != nil {
		scan := connect.Scan{Columns: s.Columns, Where: s.Conditions(), OneOf: s.Alternatives()}
		text += "; " + explain(s.Options, s.Stored, scan)
	}
	return text
}

func (s *Scan) columnNames(inputNames) []string { return s.Names }
