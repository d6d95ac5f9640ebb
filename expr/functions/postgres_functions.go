package functions

import (
	"errors"
	"math"
)

// postgresFunctions returns the functions with which the PostgreSQL dialect replaces native ones.
func postgresFunctions() []*Entry {
	return []*Entry{
		newEntry("checked_divide", "floating-point division; dividing by zero is an error",
			"checked_divide(7, 2)", "3.5").
			addFailingOverload("FLOAT, FLOAT -> FLOAT", tryBinaryKernel(floatIn, floatIn, floatOut, checkedDivide)),
		newEntry("round_even", "rounds to the nearest integer, or to the given number of decimal places; ties round "+
			"to the even digit", "round_even(2.5)", "2.0").alias("roundbankers").
			addOverload("FLOAT -> FLOAT", floatMap(math.RoundToEven)).
			addFailingOverload("DECIMAL, INT -> DECIMAL", roundDecimalsEven).setResultType(roundedEvenType).
			addOverload("FLOAT, INT -> FLOAT", roundFloatsEven),
		newEntry("standard_substring", "substring as defined by the SQL standard, in which positions before the "+
			"first character count toward the length", "standard_substring('rainsql', -1, 4)", "ra").
			addFailingOverload("STRING, INT, INT -> STRING",
				tryTernaryKernel(textIn, intIn, intIn, textOut, standardSubstring)).setNoLonger(),
	}
}

func checkedDivide(x, y float64) (float64, error) {
	if y == 0 && !math.IsNaN(x) {
		return 0, errZeroDivision
	}
	return x / y, nil
}

func standardSubstring(s string, start, length int64) (string, error) {
	if length < 0 {
		return "", errors.New("negative substring length not allowed")
	}
	if start < 1 {
		return left(s, max(start+length, 1)-1), nil
	}
	return left(s[len(left(s, start-1)):], length), nil
}
