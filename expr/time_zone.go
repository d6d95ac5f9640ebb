package expr

import (
	"errors"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
)

// InZone sets the time zone on the parts of e that depend on it: calendar operations on a
// TIMESTAMP, and conversions between TIMESTAMP and values without a zone. Expressions use UTC by
// default.
func InZone(e Expr, zone string) Expr {
	toUTC := functions.WallClockToUTC(zone)
	return Rewrite(e, func(e Expr) Expr {
		switch e := e.(type) {
		case *Literal:
			if at, ok := e.Value.(arrow.Timestamp); ok && e.Wall {
				if at, err := toUTC(at); err == nil {
					return &Literal{Value: at, T: e.T}
				}
			}
		case *Cast:
			// The zone is already specified by AT TIME ZONE; see atTimeZone.
			if shown, ok := e.Arg.(*Call); ok && shown.Fn == "timezone" {
				return e
			}
			if functions.HasTimestamps(e.T) || functions.HasTimestamps(e.Arg.Type()) {
				c := *e
				c.Zone = zone
				return &c
			}
		case *Call:
			if dependsOnZone(e) {
				c := *e
				c.Zone = zone
				return &c
			}
		}
		return e
	})
}

// dependsOnZone reports whether the result of c depends on the time zone.
func dependsOnZone(c *Call) bool {
	f, ok := lookup(c.Fn)
	if c.Fn == "to_timestamp" { // only when it parses a string
		return len(c.Args) == 2
	}
	if !ok || !f.UsesTimeZone {
		return false
	}
	moments := functions.HasTimestamps(c.T) || c.Fn == "current_date"
	for _, a := range c.Args {
		moments = moments || functions.HasTimestamps(a.Type())
		// an interval without months or days is independent of the zone
		if iv, ok := a.(*Literal); ok && iv.T.Kind == types.Interval {
			v, ok := iv.Value.(arrow.MonthDayNanoInterval)
			if ok && v.Months == 0 && v.Days == 0 {
				return false
			}
		}
	}
	return moments
}

// atTimeZone builds x AT TIME ZONE z. The local time is computed as a TIMESTAMP and then cast to
// DATETIME, because older servers support only TIMESTAMP.
func atTimeZone(e *functions.Entry, name string, args []Expr) (Expr, error) {
	if args[1].Type().Kind == types.Datetime {
		back, _ := lookup("to_utc_timestamp")
		out, err := resolveCall(back, name, []Expr{args[1], args[0]})
		var fe *FuncError
		if errors.As(err, &fe) && fe.Arg >= 0 {
			fe.Arg = 1 - fe.Arg
		}
		return out, err
	}
	shown, err := resolveCall(e, name, args)
	if err != nil {
		return nil, err
	}
	return NewCast(shown, types.DATETIME, false)
}

// CheckZone returns an error if the named time zone does not exist.
func CheckZone(name string) error { return functions.CheckZone(name) }

// ZoneName returns the canonical IANA spelling of a time zone name.
func ZoneName(name string) (string, error) { return functions.ZoneName(name) }

// ZoneNames returns the time zones that AT TIME ZONE accepts, sorted.
func ZoneNames() []string { return functions.ZoneNames() }
