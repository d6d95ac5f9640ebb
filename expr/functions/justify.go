package functions

import (
	"github.com/apache/arrow-go/v18/arrow"
)

// justifyFunctions returns the functions that carry the smaller fields of an interval into the
// larger ones.
func justifyFunctions() []*Entry {
	entry := func(name, description, example, result string, hours, days bool) *Entry {
		return newEntry(name, description, name+"(INTERVAL '"+example+"')", result).
			addFailingOverload("INTERVAL -> INTERVAL", tryUnaryKernel(intervalIn, intervalOut,
				func(v arrow.MonthDayNanoInterval) (arrow.MonthDayNanoInterval, error) {
					return justify(v, hours, days)
				}))
	}
	return []*Entry{
		entry("justify_hours", "converts each 24 hours of an interval to a day", "50 hours", "2 days 02:00:00",
			true, false),
		entry("justify_days", "converts each 30 days of an interval to a month", "35 days", "1 month 5 days",
			false, true),
		entry("justify_interval", "applies justify_hours and justify_days, and gives all fields the same sign",
			"1 month -1 hour", "29 days 23:00:00", true, true),
	}
}

// carry moves whole multiples of the unit from the small field to the large one, and gives both
// the same sign.
func carry(large, small, unit int64) (int64, int64) {
	switch large, small = large+small/unit, small%unit; {
	case large > 0 && small < 0:
		return large - 1, small + unit
	case large < 0 && small > 0:
		return large + 1, small - unit
	}
	return large, small
}

func justify(v arrow.MonthDayNanoInterval, carryHours, carryDays bool) (arrow.MonthDayNanoInterval, error) {
	months, days, nanos := int64(v.Months), int64(v.Days), v.Nanoseconds
	if carryDays {
		months, days = 0, days+30*months
	}
	if carryHours {
		days, nanos = carry(days, nanos, usDay*1000)
	}
	if carryDays {
		months, days = carry(months, days, 30)
	}
	return makeInterval(months, days, nanos, true)
}
