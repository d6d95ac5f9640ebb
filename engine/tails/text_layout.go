package tails

import (
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
)

// withLayoutOf completes the options of a followed source with the way in which its text is written, so that later rows are read in the same way.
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

// withLayout has a source read in the way in which it was written, except where its options differ.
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
