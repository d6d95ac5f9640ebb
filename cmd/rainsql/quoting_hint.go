package main

import (
	"errors"
	"strings"

	"github.com/rainsql/rainsql/parser"
)

// inShell is how quotes reach a query through a shell.
const inShell = `write it in double quotes, names within it as \"order date\": -c "FROM './a.csv' …"`

// tellQuotes adds to the error of a text behind -c that the shell may have taken its quotes: it has none, and an error asks for them.
func (s script) tellQuotes(err error) error {
	found := (*parser.Diagnostics)(nil)
	if s.file != "-c" || strings.ContainsAny(s.text, `'"`) || !errors.As(err, &found) {
		return err
	}
	for _, d := range found.List {
		if d.NeedsQuotes {
			return errors.Join(err, errors.New("a shell takes the quotes within -c '…' away: "+inShell))
		}
	}
	return err
}
