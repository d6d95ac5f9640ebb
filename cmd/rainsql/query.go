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

// queryFlags are the flags of the commands that run scripts.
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

// script is a -f or a -c.
type script struct {
	file string // "-" is standard input
	text string // of -c
}

// scriptFlag gathers -f and -c in one list, so that their order is kept.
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
	fl.VarP(scriptFlag{to: &q.scripts}, "file", "f", "run a script; - is standard input; may be repeated")
	fl.VarP(scriptFlag{to: &q.scripts, text: true}, "command", "c", "run this text; may be repeated")
	fl.StringArrayVar(&q.params, "param", nil, "value of $name, as `name=value`")
	fl.StringArrayVar(&q.settings, "set", nil, "a setting, as `key=value`: parallelism, memory_limit, time_limit, row_limit, timezone, checkpoint_interval, priority")
	q.cluster.std = q.std
	q.cluster.registerConnection(fl, "HOST:PORT of one or more nodes of a cluster that runs the queries on its own files (default $RAINSQL_CONNECT; if neither is set: run here)")
	if rows {
		fl.StringVar(&q.format, "format", "", "row format: "+strings.Join(render.Names(), ", ")+" (default: -o's ending, table on a terminal, or csv)")
		fl.StringVarP(&q.out, "output", "o", "", "write rows to this `file` atomically, replacing an existing one")
		fl.BoolVar(&q.timer, "timer", false, "show wall time, rows and bytes read")
	}
}

// parsePairs splits name=value flags.
func parsePairs(list []string, flag string) (map[string]string, error) {
	out := map[string]string{}
	for _, p := range list {
		name, value, ok := strings.Cut(p, "=")
		if !ok || name == "" {
			return nil, usagef("%s %q: write %s name=value", flag, p, flag)
		}
		out[name] = value
	}
	return out, nil
}

// session makes a session with the settings of the flags, here or on a cluster.
// done ends it; it is told how the work went, and tells the user of it.
func (q *queryFlags) session(cmd *cobra.Command) (s *engine.Session, done func(error) error, err error) {
	if err := q.commonFlags.check(); err != nil {
		return nil, nil, err
	}
	clustered, err := q.cluster.isClusterMeant(cmd)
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
	for name, value := range settings { // before anything is connected to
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
	s = e.NewSession(params)
	for name, value := range settings {
		if err := s.Set(name, value); err != nil {
			return nil, nil, done(errkind.Usage.Wrap(err))
		}
	}
	return s, done, nil
}

// read returns the text of a script and the name by which messages call it.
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

// similarScript finds a script with a name like that of one that does not exist; "" if there is none.
func similarScript(path string) string {
	const ending = ".rql"
	near, _ := filepath.Glob(filepath.Join(globLiteral.Replace(filepath.Dir(path)), "*"+ending))
	names := make([]string, len(near))
	for i, n := range near {
		names[i] = strings.TrimSuffix(filepath.Base(n), ending)
	}
	if i := slices.Index(names, suggest.Nearest(strings.TrimSuffix(filepath.Base(path), ending), names)); i >= 0 {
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
	h.file, h.screen, h.apart, h.table = q.out, false, true, nil
	var stopped error // a continuous query: the file has the rows up to then
	err = places.WriteFile(q.out, func(w io.Writer) error {
		h.out = w
		err := q.runAll(ctx, s, h)
		if errors.As(err, new(*engine.Stopped)) {
			stopped, err = err, nil
		}
		return err
	})
	if err == nil && h.given > 0 && h.format != "null" {
		h.Notice(fmt.Sprintf("wrote %s to %s", human.Count(h.rows, "row"), q.out))
	}
	return errors.Join(err, stopped)
}

// chooseFormat is the format of the rows: that of --format, else that of the
// file's name, else a table on a terminal and csv elsewhere. A file's ending says
// how it is compressed, too.
func (q *queryFlags) chooseFormat() error {
	if q.format != "" {
		if err := render.Check(q.format); err != nil {
			return errkind.Usage.Wrap(err)
		}
		for _, ending := range []string{".gz", ".zst"} {
			if strings.HasSuffix(q.out, ending) && render.IsFile(q.format) {
				q.format += ending
			}
		}
		return nil
	}
	if q.out != "" {
		format, ok := formats.DetectByName(q.out)
		ok = ok && formats.CanWrite(format)
		if !ok {
			return usagef("%s: its name does not tell its format; say it: --format csv, or %s", q.out, strings.Join(formats.Names()[1:], ", "))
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

// runAll runs the scripts one after another, in one session.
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
			return sc.tellQuotes(err)
		}
	}
	return nil
}

// runPipe runs the script that standard input brings, each statement once its ; has come.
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
