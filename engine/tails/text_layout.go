package tails

import (
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
)

// withLayoutOf adds the detected text layout of a followed source to its options, so that later
// rows are parsed the same way.
func withLayoutOf(o connect.Options, src connect.Source) (connect.Options, error) {
	o = places.WithDetectedReading(o, src)
	text, ok := src.(interface {
		Written() (*connect.TextLayout, error)
	})
	if !ok {
		return o, nil
	}
	how, err := text.Written()
	if how == nil || err != nil {
		return o, err
	}
	r := connect.Reading{}
	if o.Reading != nil {
		r = *o.Reading
	}
	r.Written = how
	o.Reading = &r
	return o, nil
}

// withLayout uses a saved text layout to fill in the options that the query leaves unset.
func withLayout(o connect.Options, w *connect.TextLayout) connect.Options {
	if o.Delimiter == nil && w.Delimiter != "" {
		o.Delimiter = &w.Delimiter
	}
	if o.Quote == nil {
		o.Quote = &w.Quote
	}
	if o.Header == nil {
		o.Header = &w.Header
	}
	if o.Skip == nil {
		o.Skip = &w.Skip
	}
	return o
}
