package main

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// errDiffers is returned by the command `rainsql fmt -d` after it prints a diff. The error results
// in exit status 1 with no message.
var errDiffers = errors.New("files differ")

func newFmt(std streams) *cobra.Command {
	f := &formatter{std: std}
	cmd := &cobra.Command{
		Use:   "fmt [-w] [-d] [FILE…]",
		Short: "Format scripts in the canonical style",
		Long: `Format scripts in the canonical style: one verb per line, canonical verb
names, and uppercase reserved words. Formatting never changes what a script
does.

If FILE is omitted or is -, the script is read from standard input. The result
is written to standard output unless -w or -d is given.`,
		RunE: func(_ *cobra.Command, args []string) error { return f.run(args) },
	}
	cmd.Flags().BoolVarP(&f.write, "write", "w", false, "rewrite each file in place, atomically")
	cmd.Flags().BoolVarP(&f.diff, "diff", "d", false,
		"print a diff instead; exit with status 1 if there are differences")
	return cmd
}

// formatter holds the flags and state of the fmt command.
type formatter struct {
	std     streams
	write   bool
	diff    bool
	differs bool // at least one input was not already formatted
}

// run formats every file, continuing after errors.
func (f *formatter) run(files []string) error {
	if len(files) == 0 {
		files = []string{"-"}
	}
	var failed []error
	for _, file := range files {
		if file == "-" && f.write {
			return usagef("fmt -w cannot rewrite standard input")
		}
	}
	for _, file := range files {
		err := f.file(file)
		if errors.Is(err, stdio.ErrBrokenPipe) {
			return err
		}
		if err != nil {
			failed = append(failed, err)
		}
	}
	if len(failed) == 0 && f.diff && f.differs {
		return errDiffers
	}
	return errors.Join(failed...)
}

func (f *formatter) file(file string) error {
	name, src, err := f.read(file)
	if err != nil {
		return err
	}
	text, err := format.Source(name, src)
	if err != nil {
		return err
	}
	changed := text != src
	f.differs = f.differs || changed
	if changed && f.write {
		if err := places.WriteFile(file, func(w io.Writer) error {
			_, err := io.WriteString(w, text)
			return err
		}); err != nil {
			return err
		}
	}
	switch {
	case f.diff:
		text = format.Diff(name, name+" (formatted)", src, text)
	case f.write:
		return nil
	}
	_, err = io.WriteString(f.std.printer(), text)
	return err
}

// read returns a file's display name, for use in messages, and its contents.
func (f *formatter) read(file string) (name, text string, err error) {
	if file == "-" {
		b, err := io.ReadAll(f.std.in)
		if err != nil {
			return "", "", fmt.Errorf("cannot read standard input: %w", err)
		}
		return "stdin", decodeScript(b), nil
	}
	b, err := os.ReadFile(file)
	if err != nil {
		return "", "", fmt.Errorf("cannot read the script: %w", err)
	}
	return file, decodeScript(b), nil
}
