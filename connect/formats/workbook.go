package formats

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/connect/xlsx"
)

// openSheet opens a sheet of a workbook, which is read as csv: its header is found as there.
func openSheet(ctx context.Context, in scan.Input, display string, o connect.Options) (connect.Source, error) {
	text, others, err := xlsx.OpenSheet(ctx, in, o.Sheet, display)
	if err != nil {
		return nil, err
	}
	comma, quote := ",", `"`
	o.Delimiter, o.Quote = &comma, &quote
	src, err := csv.Open(ctx, text, display, "csv", o)
	if err != nil {
		return nil, errors.Join(err, text.Close())
	}
	src.HeldBytes = text.HeldBytes()
	if len(others) > 0 && o.Sheet == "" {
		src.Notices = append(src.Notices, fmt.Sprintf("this is its first sheet; (sheet = '%s') behind the name reads another: %s", others[0], strings.Join(others, ", ")))
	}
	return src, nil
}
