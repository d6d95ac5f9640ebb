package main

import (
	"errors"
	"strings"

	"github.com/rainsql/rainsql/parser"
)

// shellQuotingHint explains how to pass quotes to a query through a shell.
const shellQuotingHint = `put the query in double quotes and escape quoted names as \"order date\": -c "FROM './a.csv' …"`

// addQuotingHint adds a hint to err that the shell may have removed the quotes from a -c argument.
// It does so only if the argument contains no quotes and the error is about missing quotes.
func (s script) addQuotingHint(err error) error {
	found := (*parser.Diagnostics)(nil)
	if s.file != "-c" || strings.ContainsAny(s.text, `'"`) || !errors.As(err, &found) {
		return err
	}
	for _, d := range found.List {
		if d.NeedsQuotes {
			return errors.Join(err, errors.New("the shell removes single quotes inside -c '…'; "+shellQuotingHint))
		}
	}
	return err
}
