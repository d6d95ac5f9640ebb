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
	fl.BoolVarP(&r.IgnoreCase, "ignore-case", "i", false, "match case-insensitively")
	fl.BoolVarP(&r.Invert, "invert-match", "v", false, "select lines that do not match")
	fl.BoolVarP(&r.Count, "count", "c", false, "print the number of matching lines per file, and the total")
	fl.BoolVarP(&r.Numbers, "line-number", "n", false, "print line numbers")
	fl.BoolVarP(&extended, "extended-regexp", "E", false, "treat PATTERN as an extended regular expression")
	fl.BoolVarP(&fixed, "fixed-strings", "F", false, "treat PATTERN as a literal string")
	fl.BoolVarP(&r.Words, "word-regexp", "w", false, "match whole words only")
	fl.BoolVarP(&r.Lines, "line-regexp", "x", false, "match whole lines only")
	fl.BoolVarP(&r.Only, "only-matching", "o", false, "print only the matching part of each line")
	fl.Int64VarP(&r.After, "after-context", "A", 0, "print this many lines after each match")
	fl.Int64VarP(&r.Before, "before-context", "B", 0, "print this many lines before each match")
	fl.Int64VarP(&around, "context", "C", 0, "print this many lines before and after each match")
	fl.Int64VarP(&r.Most, "max-count", "m", 0, "stop after this many matching lines per file")
	fl.Var(&since, "since", "show only lines at or after this time, such as 10m or 14:30")
	fl.Var(&until, "until", "show only lines up to this time")
	fl.StringSliceVar(&r.Nodes, "node", nil, "search only the servers with these names")
	return func(ctx context.Context, a *admin.Admin, args []string) error {
		switch {
		case extended && fixed:
			return errkind.Usage.Errorf("-E and -F cannot be used together")
		case extended:
			r.Dialect = api.GrepDialect_EXTENDED
		case fixed:
			r.Dialect = api.GrepDialect_FIXED
		}
		if r.Before < 0 || r.After < 0 || around < 0 || r.Most < 0 {
			return errkind.Usage.Errorf("line counts must not be negative")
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
	fl.BoolVarP(&r.Follow, "follow", "f", false,
		"follow new lines until Ctrl-C; earlier lines are shown only with --since")
	fl.StringSliceVar(&r.Nodes, "node", nil, "show logs only from the servers with these names")
	fl.StringVar(&r.Level, "level", "", "minimum level to show: debug, info, warn or error")
	fl.Uint64Var(&r.Job, "job", 0, "show only server log lines about the job with this ID")
	fl.Var(&since, "since", "show only lines at or after this time, such as 10m or 14:30")
	fl.Var(&until, "until", "show only lines up to this time")
	fl.StringVar(&r.Pattern, "grep", "", "show only lines that match this extended regular expression")
	fl.Int64VarP(&r.After, "after-context", "A", 0, "print this many lines from the same file after each match")
	fl.Int64VarP(&r.Before, "before-context", "B", 0, "print this many lines from the same file before each match")
	fl.Int64VarP(&around, "context", "C", 0, "print this many lines before and after each match")
	return func(ctx context.Context, a *admin.Admin, files []string) error {
		r.Before, r.After, r.Files = max(r.Before, around), max(r.After, around), files
		switch {
		case r.Before < 0 || r.After < 0 || around < 0:
			return errkind.Usage.Errorf("line counts must not be negative")
		case r.Follow && !until.at.IsZero():
			return errkind.Usage.Errorf("--follow and --until cannot be used together")
		case r.Job != 0 && (len(files) > 0 || r.Before+r.After > 0):
			return errkind.Usage.Errorf("--job applies only to the servers' own logs and cannot be used with FILE, " +
				"-A, -B or -C")
		}
		if err := checkSpan(&since, &until); err != nil {
			return err
		}
		r.SinceMicros, r.UntilMicros = since.micros(), until.micros()
		return a.Logs(ctx, r)
	}
}
