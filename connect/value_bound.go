package connect

import (
	"cmp"
	"sync/atomic"
)

// A Bound is a comparison value that is determined while the query runs, such as the last row that
// a top-k operator holds. It takes the place of a condition's constant and only ever becomes
// tighter. Its operator is LessEqual, or GreaterEqual if Greatest is set. It is safe for concurrent
// use.
type Bound struct {
	Greatest bool
	// Deprecated: Sole has no effect, because a reader may omit any row beyond the bound.
	Sole  bool
	value atomic.Pointer[any]
	keys  atomic.Pointer[KeySet]
}

// SetKeys restricts the bound to the integers in a set. It must be called before Tighten.
func (b *Bound) SetKeys(s *KeySet) { b.keys.Store(s) }

// Tighten sets the bound to v if the bound is unset or v is tighter. The value has the same
// representation as Condition.Value.
func (b *Bound) Tighten(v any) {
	for {
		old := b.value.Load()
		if old != nil && !b.isTighter(v, *old) || b.value.CompareAndSwap(old, &v) {
			return
		}
	}
}

// IsSet reports whether the bound has a value yet.
func (b *Bound) IsSet() bool { return b.value.Load() != nil }

// Value returns the value that was passed to Tighten. The bound must be set.
func (b *Bound) Value() any { return *b.value.Load() }

// Excludes reports whether all integers in [least, most] are beyond the bound.
func (b *Bound) Excludes(least, most int64) bool {
	v := b.value.Load()
	if v == nil {
		return false
	}
	i, ok := (*v).(int64)
	if b.Greatest {
		return ok && most < i
	}
	return ok && least > i
}

func (b *Bound) isTighter(v, old any) bool {
	order := 0
	switch v := v.(type) {
	case int64:
		order = cmp.Compare(v, old.(int64))
	case float64:
		order = cmp.Compare(v, old.(float64))
	case string:
		order = cmp.Compare(v, old.(string))
	}
	if b.Greatest {
		return order > 0
	}
	return order < 0
}

// WithBoundValue returns the condition with its Bound replaced by the current value. The ok result
// is false if the Bound has no value yet.
func (c Condition) WithBoundValue() (now Condition, ok bool) {
	b, moves := c.Value.(*Bound)
	if !moves {
		return c, true
	}
	v := b.value.Load()
	if v == nil {
		return c, false
	}
	c.Value, c.Keys = *v, b.keys.Load()
	return c, true
}
