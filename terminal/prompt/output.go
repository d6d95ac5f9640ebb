package prompt

import (
	"errors"
	"fmt"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/local"
)

// output is the file selected by \o. The results of each input are added to it only if the whole
// input succeeds.
type output struct {
	path string // "" if results go to the screen
	used bool   // results have been written to the file
}

// take calls the given function with results redirected to the file.
func (o *output) take(v Display, run func(Display) error) error {
	mode := connect.Replace
	if o.used {
		mode = connect.Append
		switch v.Format {
		case "parquet", "arrow", "xlsx", "json":
			return fmt.Errorf(`%s already contains a result, and its format allows only one; choose another file with \o FILE`, o.path)
		}
	}
	f, err := local.Create(o.path, o.path, mode)
	if err != nil {
		return err
	}
	w := &counting{w: f}
	v.Out, v.File = w, o.path
	if err := run(v); err != nil || w.n == 0 {
		return errors.Join(err, f.Abort())
	}
	if err := f.Commit(); err != nil {
		return err // the file is unchanged, so the next input still replaces it
	}
	o.used = true
	return nil
}

// counting is a writer that counts the bytes written.
type counting struct {
	w *local.Writer
	n int64
}

func (c *counting) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.n += int64(n)
	return n, err
}
