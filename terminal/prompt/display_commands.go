package prompt

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/planner/setting"
	"github.com/rainsql/rainsql/terminal/render"
)

// format implements \format, which shows or changes the output format.
func (s *Shell) format(_ context.Context, argument string) error {
	if argument == "" {
		fmt.Fprintf(s.cfg.Err, "output format is %s; available formats: %s\n",
			s.display.Format, strings.Join(render.Names(), ", "))
		return nil
	}
	name := strings.ToLower(argument)
	if err := render.Check(name); err != nil {
		return err
	}
	if s.out.path == "" && formats.HoldsOneResult(name) {
		return fmt.Errorf(`format %s cannot be shown on the screen; send results to a file first with \o FILE`, name)
	}
	s.display.Format = name
	return nil
}

func (s *Shell) expanded(_ context.Context, argument string) (err error) {
	if s.display.Expanded, err = toggle(`\x`, argument, s.display.Expanded); err == nil {
		fmt.Fprintf(s.cfg.Err, "expanded display is %s\n", onOff(s.display.Expanded))
	}
	return err
}

func (s *Shell) timing(_ context.Context, argument string) (err error) {
	if s.display.Timing, err = toggle(`\timing`, argument, s.display.Timing); err == nil {
		fmt.Fprintf(s.cfg.Err, "timing is %s\n", onOff(s.display.Timing))
	}
	return err
}

func onOff(b bool) string {
	if b {
		return "on"
	}
	return "off"
}

func (s *Shell) setPager(_ context.Context, argument string) error {
	switch mode := strings.ToLower(argument); mode {
	case "auto", "on", "off":
		s.pager = mode
	case "":
	default:
		return fmt.Errorf(`\pager expects auto, on or off, not %q`, argument)
	}
	fmt.Fprintf(s.cfg.Err, "the pager is %s\n", s.pager)
	return nil
}

// output implements \o, which sends results to a file or back to the screen.
func (s *Shell) output(_ context.Context, argument string) error {
	if s.out.path != "" {
		s.display.Format = s.screenFormat
	}
	s.out = output{}
	path := unquote(argument)
	if path == "" {
		return nil
	}
	format, ok := formats.DetectByName(path)
	if !ok {
		return fmt.Errorf("%s: cannot determine the format from the file name; use an extension such as .csv, "+
			".jsonl or .parquet", path)
	}
	if err := formats.CheckWritableName(path); err != nil {
		return err
	}
	s.out.path, s.screenFormat, s.display.Format = path, s.display.Format, format
	return nil
}

// ownSettings lists the settings that belong to the prompt rather than the session.
var ownSettings = []string{"max_rows", "null"}

// set implements \set, which changes a session setting, a prompt setting or a parameter.
func (s *Shell) set(ctx context.Context, argument string) error {
	name, rest := argument, ""
	if i := strings.IndexAny(argument, " ="); i >= 0 {
		name, rest = argument[:i], strings.TrimLeft(argument[i:], " =")
	}
	value := unquote(rest)
	switch {
	case name == "":
		return s.settings(ctx)
	case strings.HasPrefix(name, "$"):
		return s.parameter(name[1:], value, rest != "")
	case name == "max_rows":
		n, err := strconv.Atoi(value)
		if err != nil || n < 0 {
			return fmt.Errorf(`max_rows must be a number of rows, not %q; use 0 to show all rows`, value)
		}
		s.display.MaxRows = n
		return nil
	case name == "null":
		if s.display.Null = value; value == "" {
			s.display.Null = " " // use a space, because "" would select the default text NULL
		}
		return nil
	case value == "":
		return fmt.Errorf(`\set %s requires a value; type \set to list all settings`, name)
	}
	err := s.cfg.Session.Set(name, value)
	if err != nil && !slices.ContainsFunc(setting.All(), func(st setting.Info) bool { return st.Name == name }) {
		err = fmt.Errorf("%w; to set a parameter, use \\set $%s %s", err, name, value)
	}
	return err
}

func (s *Shell) parameter(name, value string, hasValue bool) error {
	if name == "" {
		return errors.New(`missing parameter name; for example: \set $least 100`)
	}
	if !hasValue {
		v, ok := s.cfg.Session.Params()[name]
		if !ok {
			return fmt.Errorf(`$%s has no value; set it with \set $%[1]s VALUE`, name)
		}
		fmt.Fprintf(s.cfg.Out, "$%s = %s\n", name, v)
		return nil
	}
	s.cfg.Session.SetParam(name, value)
	return nil
}

// settings lists all settings and parameters.
func (s *Shell) settings(ctx context.Context) error {
	if err := s.show(ctx, "SHOW SETTINGS;"); err != nil {
		return err
	}
	null := s.display.Null
	if null == "" {
		null = "NULL"
	}
	fmt.Fprintf(s.cfg.Out, "max_rows = %d  (maximum rows shown in a table; 0 for all)\n", s.display.MaxRows)
	fmt.Fprintf(s.cfg.Out, "null = %s  (how NULL is shown in a table)\n", null)
	params := s.cfg.Session.Params()
	for _, name := range slices.Sorted(maps.Keys(params)) {
		fmt.Fprintf(s.cfg.Out, "$%s = %s\n", name, params[name])
	}
	return nil
}
