package sqldriver

import (
	"database/sql/driver"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/prepared"
)

// CheckNamedValue implements driver.NamedValueChecker. It keeps the types that the default
// conversion would change or reject.
func (*conn) CheckNamedValue(arg *driver.NamedValue) error {
	switch arg.Value.(type) {
	case time.Duration, uint64, float32:
		return nil
	}
	return driver.ErrSkip
}

// bindArguments returns a value for each parameter. Package sql has checked their number.
func bindArguments(t *prepared.Template, args []driver.NamedValue) ([]prepared.Value, error) {
	names := t.Names()
	values, bound := make([]prepared.Value, len(names)), make([]bool, len(names))
	for i, arg := range args {
		if arg.Name != "" {
			if i = slices.Index(names, arg.Name); i < 0 {
				return nil, fmt.Errorf("the statement has no parameter $%s", arg.Name)
			}
		}
		if bound[i] {
			return nil, fmt.Errorf("parameter $%s has two values", names[i])
		}
		var err error
		if values[i], err = valueOf(arg.Value); err != nil {
			return nil, err
		}
		bound[i] = true
	}
	return values, nil
}

func valueOf(arg driver.Value) (prepared.Value, error) {
	switch v := arg.(type) {
	case nil:
		return prepared.Value{}, nil
	case bool:
		return prepared.Of(types.BOOL, strconv.FormatBool(v)), nil
	case int64:
		return prepared.Of(types.INT, strconv.FormatInt(v, 10)), nil
	case uint64:
		if v > math.MaxInt64 {
			return prepared.Of(types.DecimalOf(20, 0), strconv.FormatUint(v, 10)), nil
		}
		return valueOf(int64(v))
	case float32:
		return prepared.Of(types.FLOAT32, strconv.FormatFloat(float64(v), 'g', -1, 32)), nil
	case float64:
		return prepared.Of(types.FLOAT, strconv.FormatFloat(v, 'g', -1, 64)), nil
	case string:
		return prepared.Of(types.STRING, v), nil
	case []byte:
		if v == nil {
			return prepared.Value{}, nil
		}
		return prepared.Of(types.BYTES, string(v)), nil
	case time.Time:
		return prepared.Of(types.TIMESTAMP, v.UTC().Format("2006-01-02T15:04:05.999999Z")), nil
	case time.Duration:
		return prepared.Of(types.INTERVAL, fmt.Sprintf("%d microseconds", v.Microseconds())), nil
	}
	return prepared.Value{}, fmt.Errorf("arguments of type %T are not supported", arg)
}
