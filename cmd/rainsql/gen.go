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

// dataSets are the data sets of gen, in the order in which it names them.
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
		Short: "Generate sample data, reproducible by its seed",
		Long: `Make data to try things on, the same for the same seed.

signs    traffic signs as csv
nexmark  events of the NEXMark benchmark as JSON lines`,
		ValidArgs: names,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usagef("gen takes the name of a data set: %s", strings.Join(names, " or "))
			}
			if !slices.Contains(names, args[0]) {
				return usagef("no data set %q: there are %s", args[0], strings.Join(names, " and "))
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if rows < 0 {
				return usagef("--rows %d is negative", rows)
			}
			set := dataSets[slices.Index(names, args[0])]
			if out == "" {
				return set.make(std.printer(), rows, seed)
			}
			return places.WriteFile(out, func(w io.Writer) error { return set.make(w, rows, seed) })
		},
	}
	cmd.Flags().Int64Var(&rows, "rows", 1000, "how many rows")
	cmd.Flags().Uint64Var(&seed, "seed", 1, "seed of the data")
	cmd.Flags().StringVarP(&out, "output", "o", "", "the file to write (default standard output)")
	return cmd
}
