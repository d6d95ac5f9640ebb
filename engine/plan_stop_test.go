package engine_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
)

// Expensive constant expressions are not folded during planning, and planning stops when its
// context is canceled.
func TestPlanningEnds(t *testing.T) {
	const hard = "regexp_matches(repeat('a', 60000), '((a{0,100}){0,10}){0,1}[bc]')"
	e := engine.New(engine.Config{})
	defer e.Close()
	for name, src := range map[string]string{
		"plan": "EXPLAIN FROM range(1) TRANSFORM " + strings.Repeat(hard+", ", 100) + "1 AS n",
		"run":  "FROM range(1) TRANSFORM " + hard + " AS n",
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
			defer cancel()
			begin := time.Now()
			err := e.NewSession(nil).Run(ctx, "test", src, noProgressHandler{})
			if took := time.Since(begin); !errors.Is(err, context.DeadlineExceeded) || took > 10*time.Second {
				t.Errorf("%v after %v", err, took)
			}
		})
	}
}
