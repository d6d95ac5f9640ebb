package main

import (
	"github.com/OpenPeeDeeP/depguard/v2"
	"golang.org/x/tools/go/analysis"
)

// layers makes the analyzer that holds the layering of docs/ARCHITECTURE.md: imports point downward only. Where a rule permits and
// denies an import, the longer prefix counts.
func layers() (*analysis.Analyzer, error) {
	return depguard.NewAnalyzer(&depguard.LinterSettings{
		"parser": {
			ListMode: "lax",
			Files:    []string{"**/parser/**", "!$test"},
			Allow:    []string{module + "/parser", module + "/internal/errkind", module + "/internal/secrets", module + "/internal/suggest"},
			Deny: map[string]string{
				module: "the parser knows only its ast",
			},
		},
		"types": {
			ListMode: "lax",
			Files:    []string{"**/expr/types/**", "**/expr/text/**", "**/expr/vec/**", "**/expr/match/**", "!$test"},
			Allow:    []string{module + "/expr/types", module + "/expr/text"},
			Deny: map[string]string{
				module: "types, text and vec are at the bottom",
			},
		},
		"aggregates": {
			ListMode: "lax",
			Files:    []string{"**/expr/aggregates/**", "!$test"},
			Allow:    []string{module + "/expr/types", module + "/expr/text", module + "/expr/vec", module + "/internal/errkind"},
			Deny: map[string]string{
				module: "aggregates know types and columns, not expressions",
			},
		},
		"functions": {
			ListMode: "lax",
			Files:    []string{"**/expr/functions/**", "!$test"},
			Allow:    []string{module + "/expr/", module + "/internal/errkind", module + "/internal/suggest"},
			Deny: map[string]string{
				module: "functions know types and columns, not expressions",
			},
		},
		"expr": {
			ListMode: "lax",
			Files:    []string{"**/expr/*.go", "!$test"},
			Allow:    []string{module + "/expr", module + "/internal/errkind", module + "/internal/headroom", module + "/internal/suggest"},
			Deny: map[string]string{
				module: "expr knows types, text and vec only",
			},
		},
		"connect": {
			ListMode: "lax",
			Files:    []string{"**/connect/**", "!$test"},
			Allow:    []string{module + "/connect", module + "/expr/types", module + "/expr/text", module + "/expr/vec", module + "/internal/errkind", module + "/internal/headroom", module + "/internal/human", module + "/internal/secrets", module + "/internal/syserror", module + "/internal/vfs", module + "/internal/suggest", module + "/internal/lru", module + "/internal/backoff"},
			Deny: map[string]string{
				module: "connect knows values and bytes, not queries",
			},
		},
		"connectors": {
			ListMode: "lax",
			Files:    []string{"**/engine/places/**", "**/engine/tails/**", "!$test"},
			Deny: map[string]string{
				module + "/planner":       "a connector knows tables and splits, not plans",
				module + "/engine/stream": "imports point downward",
			},
		},
		"sdfs": {
			ListMode: "lax",
			Files:    []string{"**/sdfs/**", "**/internal/vfs/**", "!$test"},
			Allow:    []string{module + "/sdfs", module + "/internal/errkind", module + "/internal/persistent", module + "/internal/vfs", module + "/internal/strictcbor", module + "/internal/lru"},
			Deny: map[string]string{
				module: "the store knows bytes and disks, not queries",
			},
		},
		"planner": {
			ListMode: "lax",
			Files:    []string{"**/planner/**", "!$test"},
			Deny: map[string]string{
				module + "/exec":   "a plan does not know what runs it",
				module + "/engine": "imports point downward",
			},
		},
		"dag": {
			ListMode: "lax",
			Files:    []string{"**/planner/dag/**", "!**/planner/dag/build*.go", "!**/planner/dag/operators.go", "!$test"},
			Deny: map[string]string{
				module + "/parser":          "a graph is plain data",
				module + "/planner/logical": "a graph is plain data; only its builder knows the logical plan",
				module + "/planner/analyze": "a graph is plain data",
			},
		},
		"exec": {
			ListMode: "lax",
			Files:    []string{"**/exec/**", "!$test"},
			Allow:    []string{module + "/planner/dag"},
			Deny: map[string]string{
				module + "/planner": "executors know the stage graph, not the insides of the planner",
				module + "/parser":  "executors know the stage graph only",
				module + "/engine":  "imports point downward",
				module + "/sdfs":    "executors read and write through the Opener",
			},
		},
		"cluster": {
			ListMode: "lax",
			Files:    []string{"**/cluster/**", "!$test"},
			Deny: map[string]string{
				module + "/engine":          "imports point downward",
				module + "/server":          "imports point downward",
				module + "/parser":          "a cluster runs graphs, not texts",
				module + "/planner/logical": "a cluster runs graphs",
				module + "/planner/analyze": "a cluster runs graphs",
			},
		},
		"machine": {
			ListMode: "lax",
			Files:    []string{"**/cluster/state/**", "**/cluster/supervise/**", "**/cluster/schedule/**", "!$test"},
			Deny: map[string]string{
				"net":                       "a state machine knows no network",
				"os":                        "a state machine knows no disk",
				"github.com/hashicorp/raft": "nor what replicates it",
				"github.com/hashicorp/serf": "nor what sees the members",
			},
		},
		"docs": {
			ListMode: "lax",
			Files:    []string{"**/docs/*.go", "!$test"},
			Deny: map[string]string{
				module: "docs is text; its tests know the program",
			},
		},
		"terminal": {
			ListMode: "lax",
			Files:    []string{"!**/cmd/**", "!**/terminal/**", "!**/server/commands/**", "!**/test/**", "!**/internal/**", "!$test"},
			Deny: map[string]string{
				module + "/terminal": "only the program itself talks to a person",
			},
		},
		"testing": {
			ListMode: "lax",
			Files:    []string{"!**/test/**", "!**/internal/tools/pictures/**", "!$test"},
			Deny: map[string]string{
				module + "/test/": "for tests only",
			},
		},
		"start": {
			ListMode: "lax",
			Files:    []string{"!$test"},
			Deny: map[string]string{
				"github.com/yuin/goldmark": "works when it is loaded, which every query pays for; terminal/manual reads our pages",
				"github.com/prometheus":    "works when it is loaded, which every query pays for; cluster/exposition writes metrics",
			},
		},
		"flags": {
			ListMode: "lax",
			Files:    []string{"!**/cmd/**", "!**/server/commands/**", "!$test", "!**/bench/**", "!**/difftest/**", "!**/internal/tools/**"},
			Deny: map[string]string{
				"flag":             "only cmd reads flags",
				"github.com/spf13": "only cmd reads flags",
			},
		},
	})
}
