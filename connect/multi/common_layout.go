package multi

import (
	"github.com/rainsql/rainsql/connect"
)

// commonLayout holds the text layout of a table's files. Appended data can be read only if all
// files have the same layout.
type commonLayout struct {
	file string // the file that determined the layout
	how  *connect.TextLayout
	err  error
}

func (w *commonLayout) add(file string, src connect.Source) {
	text, ok := src.(interface {
		Written() (*connect.TextLayout, error)
	})
	if !ok || w.err != nil {
		return
	}
	how, err := text.Written()
	switch {
	case err != nil:
		w.err = connect.WithFile(err, file)
	case how == nil:
	case w.how == nil:
		w.file, w.how = file, how
	default:
		w.err = w.how.CheckSame(w.file+" has", file, how)
		w.how.AdaptTo(how)
	}
}

// Written returns the text layout shared by the files, which is needed to read appended data. If
// there is no such layout, the error explains why.
func (s *Source) Written() (*connect.TextLayout, error) { return s.written.how, s.written.err }
