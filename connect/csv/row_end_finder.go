package csv

import (
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
)

// NewRowEndFinder returns a scan.RowEndFinder for a growing file. The arguments are the same as for
// Open.
func NewRowEndFinder(display, format string, o connect.Options) (*scan.RowEndFinder, error) {
	d, err := newDialect(format, o)
	if err != nil {
		return nil, &connect.Error{File: display, Msg: err.Error()}
	}
	c := &scan.RowEndFinder{Display: display, Quote: -1, Header: d.header, Skip: d.skip}
	if d.quoting {
		c.Quote = int(d.quote)
		c.Inspect = func(head []byte) error {
			_, _, _, err := d.firstRow(head, false)
			return err
		}
	}
	return c, nil
}
