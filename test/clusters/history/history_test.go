package history

import (
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestMisfit checks that a read that misses an existing file is reported as the violation, even
// though another change is in progress.
func TestMisfit(t *testing.T) {
	create, look, remove := call{namespace.Create, "a"}, call{0, "a"}, call{namespace.Remove, "a"}
	h := &History{ops: []porcupine.Operation{
		{ClientId: 1, Input: create, Call: 0, Output: answer{}, Return: 10},
		{ClientId: 2, Input: look, Call: 20, Output: answer{generation: 1}, Return: 30},
		{ClientId: 3, Input: look, Call: 40, Output: answer{}, Return: 50},
		{ClientId: 1, Input: remove, Call: 60, Output: answer{}, Return: 70},
	}}
	err := h.Check()
	if err == nil {
		t.Fatal("a file was missing that nothing had removed")
	}
	if lines := strings.Split(err.Error(), "\n"); !strings.Contains(lines[len(lines)-1], "client 3") {
		t.Error(err)
	}
	h.ops[2].Return = 65 // now the removal can be ordered before the read
	if err := h.Check(); err != nil {
		t.Error(err)
	}
}
