package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/planner/setting"
	"github.com/rainsql/rainsql/terminal/prompt"
	"github.com/rainsql/rainsql/terminal/render"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// queryFlags holds the flags of the commands that run scripts.
type queryFlags struct {
	*commonFlags
	cluster  clusterFlags
	scripts  []script // -f and -c, in the order given
	format   string
	out      string
	params   []string
	settings []string
	timer    bool
}

// A script is the argument of one -f or -c flag.
type script struct {
	file string // "-" is standard input
	text string // argument of -c
}

// scriptFlag collects -f and -c arguments in a single list to preserve their order.
type scriptFlag struct {
	to   *[]script
	text bool
}

func (f scriptFlag) String() string { return "" }
func (f scriptFlag) Type() string {
	if f.text {
		return "text"
	}
	return "file"
}

func (f scriptFlag) Set(v string) error {
	if f.text {
		*f.to = append(*f.to, script{file: "-c", text: v})
	} else {
		*f.to = append(*f.to, script{file: v})
	}
	return nil
}

func (q *queryFlags) register(cmd *cobra.Command, rows bool) {
	fl := cmd.Flags()
	fl.VarP(scriptFlag{to: &q.scripts}, "file", "f", "run a script file (- for standard input); may be repeated")
	fl.VarP(scriptFlag{to: &q.scripts, text: true}, "command", "c", "run the given statements; may be repeated")
	fl.StringArrayVar(&q.params, "param", nil,
		"set a query parameter with `name=value`; the query refers to it as $name")
	fl.StringArrayVar(&q.settings, "set", nil,
		"change a setting, as `key=value`: parallelism, memory_limit, time_limit, row_limit, timezone, "+
			"checkpoint_interval, priority")
	q.cluster.std = q.std
	q.cluster.registerConnection(fl,
		"run queries on the cluster at these HOST:PORT addresses (default $RAINSQL_CONNECT, or run locally)")
	if rows {
		fl.StringVar(&q.format, "format", "", "output format: "+strings.Join(render.Names(), ", ")+
			" (default: from the -o extension; otherwise table on a terminal and csv elsewhere)")
		fl.StringVarP(&q.out, "output", "o", "", "write results to `file`, replacing it atomically if it exists")
		fl.BoolVar(&q.timer, "timer", false, "show elapsed time, row counts and bytes read")
	}
}

// parsePairs splits name=value flags.
func parsePairs(list []string, flag string) (map[string]string, error) {
	out := map[string]string{}
	for _, p := range list {
		name, value, ok := strings.Cut(p, "=")
		if !ok || name == "" {
			return nil, usagef("%s %q: expected %s name=value", flag, p, flag)
		}
		out[name] = value
	}
	return out, nil
}

// session creates a local or cluster session with the settings from the flags. When the caller has
// finished with the session, it must call the returned function with its error, or with nil. That
// function closes the session and returns the error to show to the user.
func (q *queryFlags) session(cmd *cobra.Command) (s *engine.Session, done func(error) error, err error) {
	if err := q.commonFlags.check(); err != nil {
		return nil, nil, err
	}
	clustered, err := q.cluster.usesCluster(cmd)
	if err != nil {
		return nil, nil, err
	}
	params, err := parsePairs(q.params, "--param")
	if err != nil {
		return nil, nil, err
	}
	q.warnUnusedParams(params)
	settings, err := parsePairs(q.settings, "--set")
	if err != nil {
		return nil, nil, err
	}
	for name, value := range settings { // validate before connecting
		if err := setting.Check(name, value); err != nil {
			return nil, nil, errkind.Usage.Wrap(err)
		}
	}
	var e *engine.Engine
	if clustered {
		ctx := cmd.Context()
		c, err := q.cluster.connectEngine(ctx)
		if err != nil {
			return nil, nil, q.cluster.explain(ctx, err)
		}
		e, done = c.Engine, func(err error) error { return errors.Join(q.cluster.explain(ctx, err), c.Close()) }
	} else {
		e = q.engine()
		done = func(err error) error { return errors.Join(err, e.Close()) }
	}
	opened, closeEngine := e.NewSession(params), done
	s, done = opened, func(err error) error {
		opened.Close(cmd.Context())
		return closeEngine(err)
	}
	if name := os.Getenv("RAINSQL_TEMP_SCHEMA"); name != "" {
		if err := s.UseTemporarySchema(name); err != nil {
			return nil, nil, done(err)
		}
	}
	for name, value := range settings {
		if err := s.Set(name, value); err != nil {
			return nil, nil, done(errkind.Usage.Wrap(err))
		}
	}
	return s, done, nil
}

// read returns the script's display name, for use in messages, and its contents.
func (q *queryFlags) read(s script) (name, text string, err error) {
	switch s.file {
	case "-c":
		return "command", s.text, nil
	case "-":
		b, err := io.ReadAll(q.std.in)
		return "stdin", decodeScript(b), err
	}
	b, err := os.ReadFile(s.file)
	switch {
	case errors.Is(err, os.ErrNotExist) && similarScript(s.file) != "":
		return "", "", fmt.Errorf("cannot read the script: %w; did you mean %s?", err, similarScript(s.file))
	case err != nil:
		return "", "", fmt.Errorf("cannot read the script: %w", err)
	}
	return s.file, decodeScript(b), nil
}

// similarScript returns an existing script whose name is similar to path, or "" if it finds none.
func similarScript(path string) string {
	const ext = ".rql"
	near, _ := filepath.Glob(filepath.Join(globLiteral.Replace(filepath.Dir(path)), "*"+ext))
	names := make([]string, len(near))
	for i, n := range near {
		names[i] = strings.TrimSuffix(filepath.Base(n), ext)
	}
	if i := slices.Index(names, suggest.Nearest(strings.TrimSuffix(filepath.Base(path), ext), names)); i >= 0 {
		return near[i]
	}
	return ""
}

var globLiteral = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)

func (q *queryFlags) run(cmd *cobra.Command) (err error) {
	if err := q.chooseFormat(); err != nil {
		return err
	}
	s, done, err := q.session(cmd)
	if err != nil {
		return err
	}
	defer func() { err = done(err) }()
	ctx := cmd.Context()
	h := q.handler(q.format)
	h.timer = q.timer
	if q.out == "" {
		return q.runAll(ctx, s, h)
	}
	h.file, h.screen, h.outIsFile, h.table = q.out, false, true, nil
	var stopped error // set if a continuous query was stopped; the query's output is kept
	err = places.WriteFile(q.out, func(w io.Writer) error {
		h.out = w
		err := q.runAll(ctx, s, h)
		if errors.As(err, new(*engine.Stopped)) {
			stopped, err = err, nil
		}
		return err
	})
	if err == nil && h.results > 0 && h.format != "null" {
		h.Notice(fmt.Sprintf("wrote %s to %s", human.Count(h.rows, "row"), q.out))
	}
	return errors.Join(err, stopped)
}

// chooseFormat sets the output format. It uses --format if that is given, and otherwise the
// extension of the output file. Without either, the format is a table on a terminal and CSV
// elsewhere. The extension also determines the compression.
func (q *queryFlags) chooseFormat() error {
	if q.format != "" {
		if err := render.Check(q.format); err != nil {
			return errkind.Usage.Wrap(err)
		}
		for _, ext := range []string{".gz", ".zst"} {
			if strings.HasSuffix(q.out, ext) && render.IsFile(q.format) {
				q.format += ext
			}
		}
		return nil
	}
	if q.out != "" {
		format, ok := formats.DetectByName(q.out)
		ok = ok && formats.CanWrite(format)
		if !ok {
			return usagef("%s: cannot determine the format from the file name; use --format with csv, %s",
				q.out, strings.Join(formats.Names()[1:], ", "))
		}
		if err := formats.CheckWritableName(q.out); err != nil {
			return errkind.Usage.Wrap(err)
		}
		q.format = format
		return nil
	}
	q.format = "csv"
	if stdio.IsTerminal(q.std.out) {
		q.format = "table"
	}
	return nil
}

// runAll runs the scripts in order in one session.
func (q *queryFlags) runAll(ctx context.Context, s *engine.Session, h *resultHandler) error {
	if len(q.scripts) == 0 && q.out == "" {
		return q.prompt(ctx, s)
	}
	if len(q.scripts) == 0 {
		q.scripts = []script{{file: "-"}}
	}
	for _, sc := range q.scripts {
		if sc.file == "-" {
			s.ReserveStdin()
		}
	}
	for _, sc := range q.scripts {
		if sc.file == "-" && !isRegularFile(q.std.in) {
			if err := q.runPipe(ctx, s, h); err != nil {
				return err
			}
			continue
		}
		name, text, err := q.read(sc)
		if err != nil {
			return err
		}
		if err := s.Run(ctx, name, text, h); err != nil {
			return sc.addQuotingHint(err)
		}
	}
	return nil
}

// runPipe runs a script from standard input, executing each statement as soon as its semicolon
// arrives.
func (q *queryFlags) runPipe(ctx context.Context, s *engine.Session, h *resultHandler) error {
	script := prompt.ReadPipe(ctx, "stdin", q.std.in, false)
	for {
		at, text, err := script.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = s.RunPart(ctx, at, decodeScript([]byte(text)), h)
		}
		if err != nil {
			return err
		}
	}
}
