package main

import (
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/gen"
	"github.com/rainsql/rainsql/internal/gen/nexmark"
)

// dataSets lists the data sets that gen can generate, in display order.
var dataSets = []struct {
	name string
	make func(w io.Writer, rows int64, seed uint64) error
}{
	{"signs", gen.Signs},
	{"nexmark", nexmark.Lines},
}

func newGen(std streams) *cobra.Command {
	var names []string
	for _, d := range dataSets {
		names = append(names, d.name)
	}
	var rows int64
	var seed uint64
	var out string
	cmd := &cobra.Command{
		Use:   "gen signs|nexmark [--rows N] [--seed S] [-o FILE]",
		Short: "Generate reproducible sample data",
		Long: `Generate sample data. The same seed always produces the same data.

signs    traffic signs, as CSV
nexmark  NEXMark benchmark events, as JSON Lines`,
		ValidArgs: names,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usagef("gen requires a data set name: %s", strings.Join(names, " or "))
			}
			if !slices.Contains(names, args[0]) {
				return usagef("unknown data set %q: the data sets are %s", args[0], strings.Join(names, " and "))
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if rows < 0 {
				return usagef("--rows %d: must not be negative", rows)
			}
			set := dataSets[slices.Index(names, args[0])]
			if out == "" {
				return set.make(std.printer(), rows, seed)
			}
			return places.WriteFile(out, func(w io.Writer) error { return set.make(w, rows, seed) })
		},
	}
	cmd.Flags().Int64Var(&rows, "rows", 1000, "number of rows")
	cmd.Flags().Uint64Var(&seed, "seed", 1, "random seed")
	cmd.Flags().StringVarP(&out, "output", "o", "", "output file (default standard output)")
	return cmd
}
