package both

import (
	"errors"
	"fmt"
	"io"

	"github.com/rainsql/rainsql/test/difftest/val"
)

// Replay reruns one query in every setup and shrinks it if the results differ.
func Replay(out io.Writer, seed uint64, world, query int, without []string) (err error) {
	duck, err := OpenDuck()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, duck.Close()) }()
	on, _ := Probe()
	w, err := NewWorld(duck, nil, seed, world, on, Set(without))
	if err != nil {
		return err
	}
	q := w.Query(query)
	fmt.Fprintf(out, "%s\n\n%s\n\n", q.RQL(), q.SQL())
	o := w.Check(q, Setups())
	if o.Diff == nil {
		fmt.Fprintf(out, "no difference (%d rows, %s)\n", o.Rows, o.Later)
		return nil
	}
	small, d := w.Shrink(q, o, 2000)
	fmt.Fprintln(out, w.Report(small, d, o.Setup, fmt.Sprintf("%d:%d:%d", seed, world, query)))
	return nil
}

// ReplaySelect reruns one SQL-only query in every setup and prints the first difference.
func ReplaySelect(out io.Writer, seed uint64, world, query int) (err error) {
	duck, err := OpenDuck()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, duck.Close()) }()
	s, err := NewSelects(duck, seed, world)
	if err != nil {
		return err
	}
	q := s.Query(query)
	fmt.Fprintf(out, "%s\n\n", q.Text)
	for i, setup := range Setups() {
		setup.Notation, setup.Formatted = SQL, i == 0
		if d, skip := s.Check(q, setup); d != nil || skip != "" {
			fmt.Fprintln(out, skip)
			if d != nil {
				fmt.Fprintln(out, s.Report(q, d, setup, fmt.Sprintf("sql:%d:%d:%d", seed, world, query)))
			}
			return nil
		}
	}
	fmt.Fprintln(out, "no difference")
	return nil
}

// Try runs sqlText in DuckDB and rqlText in rainsql and prints the results. Empty queries are
// skipped.
func Try(out io.Writer, sqlText, rqlText string) (err error) {
	show := func(name string, a Answer) {
		fmt.Fprintln(out, name, a.Kinds, a.Types)
		if a.Err != nil {
			fmt.Fprintln(out, a.Err)
		}
		for _, r := range a.Rows {
			fmt.Fprintln(out, val.ShowRow(r))
		}
	}
	if rqlText != "" {
		show("rainsql:", Rain(Setups()[0], rqlText))
	}
	if sqlText == "" {
		return nil
	}
	duck, err := OpenDuck()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, duck.Close()) }()
	show("DuckDB:", duck.Query(sqlText, false))
	return nil
}
