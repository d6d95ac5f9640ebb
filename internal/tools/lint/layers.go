package main

import (
	"github.com/OpenPeeDeeP/depguard/v2"
	"golang.org/x/tools/go/analysis"
)

// layers returns the analyzer that enforces the layering in docs/ARCHITECTURE.md, in which packages
// import only from lower layers. If a rule both allows and denies an import, the longer prefix
// wins.
func layers() (*analysis.Analyzer, error) {
	return depguard.NewAnalyzer(&depguard.LinterSettings{
		"parser": {
			ListMode: "lax",
			Files:    []string{"**/parser/**", "!$test"},
			Allow: []string{
				module + "/parser", module + "/internal/errkind", module + "/internal/secrets",
				module + "/internal/suggest",
			},
			Deny: map[string]string{
				module: "the parser must not depend on other layers",
			},
		},
		"types": {
			ListMode: "lax",
			Files:    []string{"**/expr/types/**", "**/expr/text/**", "**/expr/vec/**", "**/expr/match/**", "!$test"},
			Allow:    []string{module + "/expr/types", module + "/expr/text"},
			Deny: map[string]string{
				module: "types, text, vec and match are the lowest layer",
			},
		},
		"aggregates": {
			ListMode: "lax",
			Files:    []string{"**/expr/aggregates/**", "!$test"},
			Allow: []string{
				module + "/expr/types", module + "/expr/text", module + "/expr/vec", module + "/internal/errkind",
			},
			Deny: map[string]string{
				module: "aggregates may depend on types and columns, but not on expressions",
			},
		},
		"functions": {
			ListMode: "lax",
			Files:    []string{"**/expr/functions/**", "!$test"},
			Allow:    []string{module + "/expr/", module + "/internal/errkind", module + "/internal/suggest"},
			Deny: map[string]string{
				module: "functions may depend on types and columns, but not on expressions",
			},
		},
		"expr": {
			ListMode: "lax",
			Files:    []string{"**/expr/*.go", "!$test"},
			Allow: []string{
				module + "/expr", module + "/internal/errkind", module + "/internal/headroom",
				module + "/internal/suggest",
			},
			Deny: map[string]string{
				module: "expr must not depend on other layers",
			},
		},
		"connect": {
			ListMode: "lax",
			Files:    []string{"**/connect/**", "!$test"},
			Allow: []string{
				module + "/connect", module + "/expr/types", module + "/expr/text", module + "/expr/vec",
				module + "/internal/errkind", module + "/internal/headroom", module + "/internal/human",
				module + "/internal/secrets", module + "/internal/syserror", module + "/internal/vfs",
				module + "/internal/suggest", module + "/internal/lru", module + "/internal/backoff",
			},
			Deny: map[string]string{
				module: "connect must not depend on query planning or execution",
			},
		},
		"connectors": {
			ListMode: "lax",
			Files:    []string{"**/engine/places/**", "**/engine/tails/**", "!$test"},
			Deny: map[string]string{
				module + "/planner":       "connectors must not depend on the planner",
				module + "/engine/stream": "a package must not import a higher layer",
			},
		},
		"sdfs": {
			ListMode: "lax",
			Files:    []string{"**/sdfs/**", "**/internal/vfs/**", "!$test"},
			Allow: []string{
				module + "/sdfs", module + "/internal/errkind", module + "/internal/persistent",
				module + "/internal/vfs", module + "/internal/strictcbor", module + "/internal/lru",
				module + "/internal/secrets",
			},
			Deny: map[string]string{
				module: "the file store must not depend on the query engine",
			},
		},
		"planner": {
			ListMode: "lax",
			Files:    []string{"**/planner/**", "!$test"},
			Deny: map[string]string{
				module + "/exec":   "the planner must not depend on the executor",
				module + "/engine": "a package must not import a higher layer",
			},
		},
		"dag": {
			ListMode: "lax",
			Files: []string{
				"**/planner/dag/**", "!**/planner/dag/build*.go", "!**/planner/dag/operators.go", "!$test",
			},
			Deny: map[string]string{
				module + "/parser": "the stage graph must remain plain data",
				module + "/planner/logical": "the stage graph must remain plain data; " +
					"only its builder may use the logical plan",
				module + "/planner/analyze": "the stage graph must remain plain data",
			},
		},
		"exec": {
			ListMode: "lax",
			Files:    []string{"**/exec/**", "!$test"},
			Allow:    []string{module + "/planner/dag"},
			Deny: map[string]string{
				module + "/planner": "the executor may use the stage graph, but not the rest of the planner",
				module + "/parser":  "the executor must not depend on the parser",
				module + "/engine":  "a package must not import a higher layer",
				module + "/sdfs":    "the executor must read and write through the Opener",
			},
		},
		"cluster": {
			ListMode: "lax",
			Files:    []string{"**/cluster/**", "!$test"},
			Deny: map[string]string{
				module + "/engine":          "a package must not import a higher layer",
				module + "/server":          "a package must not import a higher layer",
				module + "/parser":          "the cluster runs stage graphs and must not parse queries",
				module + "/planner/logical": "the cluster runs stage graphs and must not plan queries",
				module + "/planner/analyze": "the cluster runs stage graphs and must not plan queries",
			},
		},
		"machine": {
			ListMode: "lax",
			Files:    []string{"**/cluster/state/**", "**/cluster/supervise/**", "**/cluster/schedule/**", "!$test"},
			Deny: map[string]string{
				"net":                       "a state machine must not use the network",
				"os":                        "a state machine must not use the disk",
				"github.com/hashicorp/raft": "a state machine must not depend on Raft",
				"github.com/hashicorp/serf": "a state machine must not depend on the membership protocol",
			},
		},
		"docs": {
			ListMode: "lax",
			Files:    []string{"**/docs/*.go", "!$test"},
			Deny: map[string]string{
				module: "docs must contain only text; only its tests may import other packages",
			},
		},
		"terminal": {
			ListMode: "lax",
			Files: []string{
				"!**/cmd/**", "!**/terminal/**", "!**/server/commands/**", "!**/test/**", "!**/internal/**", "!$test",
			},
			Deny: map[string]string{
				module + "/terminal": "only commands may interact with the terminal",
			},
		},
		"testing": {
			ListMode: "lax",
			Files:    []string{"!**/test/**", "!**/internal/tools/pictures/**", "!$test"},
			Deny: map[string]string{
				module + "/test/": "only tests may import test packages",
			},
		},
		"start": {
			ListMode: "lax",
			Files:    []string{"!$test"},
			Deny: map[string]string{
				"github.com/yuin/goldmark": "its package initialization would slow down every query; " +
					"use terminal/manual to render the manual",
				"github.com/prometheus": "its package initialization would slow down every query; " +
					"use cluster/exposition to write metrics",
			},
		},
		"flags": {
			ListMode: "lax",
			Files: []string{
				"!**/cmd/**", "!**/server/commands/**", "!$test", "!**/bench/**", "!**/difftest/**",
				"!**/internal/tools/**",
			},
			Deny: map[string]string{
				"flag":             "only commands may parse flags",
				"github.com/spf13": "only commands may parse flags",
			},
		},
	})
}
