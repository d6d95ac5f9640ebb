package expr

import (
	"errors"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
)

// InZone puts a time zone into the parts of e in which a TIMESTAMP meets a calendar, or a text without a zone. Without it they go by UTC.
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
			if shown, ok := e.Arg.(*Call); ok && shown.Fn == "timezone" { // it has another zone, see atTimeZone
				return e
			}
			if functions.HasTimestamps(e.T) || functions.HasTimestamps(e.Arg.Type()) {
				c := *e
				c.Zone = zone
				return &c
			}
		case *Call:
			if meetsCalendar(e) {
				c := *e
				c.Zone = zone
				return &c
			}
		}
		return e
	})
}

// meetsCalendar reports whether the result of a call depends on the zone.
func meetsCalendar(c *Call) bool {
	f, ok := lookup(c.Fn)
	if !ok || !f.UsesTimeZone {
		return false
	}
	moments := functions.HasTimestamps(c.T) || c.Fn == "current_date"
	for _, a := range c.Args {
		moments = moments || functions.HasTimestamps(a.Type())
		if iv, ok := a.(*Literal); ok && iv.T.Kind == types.Interval { // times without days are the same everywhere
			v, ok := iv.Value.(arrow.MonthDayNanoInterval)
			if ok && v.Months == 0 && v.Days == 0 {
				return false
			}
		}
	}
	return moments
}

// atTimeZone is x AT TIME ZONE z. In the tree, what the clocks show is a TIMESTAMP that becomes a DATETIME, as servers of earlier versions know only
// TIMESTAMPs.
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

// CheckZone returns an error if there is no time zone with that name.
func CheckZone(name string) error { return functions.CheckZone(name) }

// ZoneName returns the name of a time zone as the IANA database spells it.
func ZoneName(name string) (string, error) { return functions.ZoneName(name) }

// ZoneNames returns the time zones that AT TIME ZONE accepts, sorted.
func ZoneNames() []string { return functions.ZoneNames() }
