// Package docs holds the documentation, and gives the program the pages of it
// that `rainsql help` shows: all but those for who evaluates or changes rainsql. Its
// tests run the examples of those pages, so that they cannot drift from the program.
package docs

import _ "embed"

// Tutorial is TUTORIAL.md: the first ten minutes.
//
//go:embed TUTORIAL.md
var Tutorial string

// Recipes is RECIPES.md: everyday questions, and the queries that answer them.
//
//go:embed RECIPES.md
var Recipes string

// Files is FILES.md: how to read and write files.
//
//go:embed FILES.md
var Files string

// Language is LANGUAGE.md, the reference of the language.
//
//go:embed LANGUAGE.md
var Language string

// SQL is SQL.md: queries of SQL, tables, and what means something else elsewhere.
//
//go:embed SQL.md
var SQL string

// Prompt is PROMPT.md: the prompt, its commands and keys.
//
//go:embed PROMPT.md
var Prompt string

// Streams is STREAMS.md: queries that run for ever.
//
//go:embed STREAMS.md
var Streams string

// Places is PLACES.md: the web and object stores.
//
//go:embed PLACES.md
var Places string

// Clients is CLIENTS.md: queries from other programs.
//
//go:embed CLIENTS.md
var Clients string

// Logs is LOGS.md: searching the logs of several servers.
//
//go:embed LOGS.md
var Logs string

// Install is INSTALL.md: one machine, or a cluster of several.
//
//go:embed INSTALL.md
var Install string

// Operating is OPERATING.md: from a symptom of a cluster to what to do.
//
//go:embed OPERATING.md
var Operating string

// Security is SECURITY.md: what is protected from whom.
//
//go:embed SECURITY.md
var Security string

// Upgrades is UPGRADES.md: what later versions keep.
//
//go:embed UPGRADES.md
var Upgrades string

// Errors is ERRORS.md: the errors that do not tell their cure.
//
//go:embed ERRORS.md
var Errors string
