package commands

import (
	"context"

	"github.com/spf13/pflag"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/internal/errkind"
)

func bindGrep(fl *pflag.FlagSet) Action {
	var extended, fixed bool
	var around int64
	var since, until timeFlag
	r := &api.GrepRequest{}
	fl.BoolVarP(&r.IgnoreCase, "ignore-case", "i", false, "ignore upper and lower case")
	fl.BoolVarP(&r.Invert, "invert-match", "v", false, "select the lines that do not match")
	fl.BoolVarP(&r.Count, "count", "c", false, "show how many lines each file has, and last the total")
	fl.BoolVarP(&r.Numbers, "line-number", "n", false, "show the numbers of lines")
	fl.BoolVarP(&extended, "extended-regexp", "E", false, "+ ? | { } ( ) are operators without a backslash")
	fl.BoolVarP(&fixed, "fixed-strings", "F", false, "PATTERN is text as it stands")
	fl.BoolVarP(&r.Words, "word-regexp", "w", false, "match whole words only")
	fl.BoolVarP(&r.Lines, "line-regexp", "x", false, "match whole lines only")
	fl.BoolVarP(&r.Only, "only-matching", "o", false, "show only the matching part")
	fl.Int64VarP(&r.After, "after-context", "A", 0, "show this many lines after each match")
	fl.Int64VarP(&r.Before, "before-context", "B", 0, "lines before a match")
	fl.Int64VarP(&around, "context", "C", 0, "both")
	fl.Int64VarP(&r.Most, "max-count", "m", 0, "stop after this many lines of a file")
	fl.Var(&since, "since", "only lines from this time on, such as 10m or 14:30")
	fl.Var(&until, "until", "only lines up to this time")
	fl.StringSliceVar(&r.Nodes, "node", nil, "search only these servers, by name")
	return func(ctx context.Context, a *admin.Admin, args []string) error {
		switch {
		case extended && fixed:
			return errkind.Usage.Errorf("-E and -F are two ways to read PATTERN: give one")
		case extended:
			r.Dialect = api.GrepDialect_EXTENDED
		case fixed:
			r.Dialect = api.GrepDialect_FIXED
		}
		if r.Before < 0 || r.After < 0 || around < 0 || r.Most < 0 {
			return errkind.Usage.Errorf("numbers of lines are not negative")
		}
		if err := checkSpan(&since, &until); err != nil {
			return err
		}
		r.Pattern, r.Files = args[0], args[1:]
		r.Before, r.After = max(r.Before, around), max(r.After, around)
		r.SinceMicros, r.UntilMicros = since.micros(), until.micros()
		return a.Grep(ctx, r)
	}
}

func bindLogs(fl *pflag.FlagSet) Action {
	var around int64
	var since, until timeFlag
	r := &api.OwnRequest{}
	fl.BoolVarP(&r.Follow, "follow", "f", false, "follow new lines until Ctrl-C; without --since show only those")
	fl.StringSliceVar(&r.Nodes, "node", nil, "only these servers, by name")
	fl.StringVar(&r.Level, "level", "", "lowest level shown: debug, info, warn or error")
	fl.Uint64Var(&r.Job, "job", 0, "only lines of the servers' own logs about the job of this id")
	fl.Var(&since, "since", "only lines from this time on, such as 10m or 14:30")
	fl.Var(&until, "until", "only lines up to this time")
	fl.StringVar(&r.Pattern, "grep", "", "only lines that match an extended regular expression")
	fl.Int64VarP(&r.After, "after-context", "A", 0, "show this many lines of the same file after each selected one")
	fl.Int64VarP(&r.Before, "before-context", "B", 0, "lines before it")
	fl.Int64VarP(&around, "context", "C", 0, "both")
	return func(ctx context.Context, a *admin.Admin, files []string) error {
		r.Before, r.After, r.Files = max(r.Before, around), max(r.After, around), files
		switch {
		case r.Before < 0 || r.After < 0 || around < 0:
			return errkind.Usage.Errorf("numbers of lines are not negative")
		case r.Follow && !until.at.IsZero():
			return errkind.Usage.Errorf("--follow has no end: leave out --until")
		case r.Job != 0 && (len(files) > 0 || r.Before+r.After > 0):
			return errkind.Usage.Errorf("--job is for the servers' own logs: it goes without FILE and -A, -B and -C")
		}
		if err := checkSpan(&since, &until); err != nil {
			return err
		}
		r.SinceMicros, r.UntilMicros = since.micros(), until.micros()
		return a.Logs(ctx, r)
	}
}
