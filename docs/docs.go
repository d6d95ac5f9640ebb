// Package docs embeds the manual for `rainsql help`. Its tests run the examples in the manual, so
// that they stay correct.
package docs

import _ "embed"

// The pages of the manual, in Markdown.
var (
	//go:embed TUTORIAL.md
	Tutorial string
	//go:embed QUICKSTART-STREAMS.md
	StreamsQuickStart string
	//go:embed QUICKSTART-CLUSTER.md
	ClusterQuickStart string
	//go:embed RECIPES.md
	Recipes string
	//go:embed FEATURES.md
	Features string
	//go:embed FILES.md
	Files string
	//go:embed LANGUAGE.md
	Language string
	//go:embed SQL.md
	SQL string
	//go:embed TABLES.md
	Tables string
	//go:embed PROMPT.md
	Prompt string
	//go:embed STREAMS.md
	Streams string
	//go:embed REMOTE-STORAGE.md
	RemoteStorage string
	//go:embed KAFKA.md
	Kafka string
	//go:embed POSTGRESQL.md
	PostgreSQL string
	//go:embed PIPELINES.md
	Pipelines string
	//go:embed CLIENTS.md
	Clients string
	//go:embed CONSOLE.md
	Console string
	//go:embed LOGS.md
	Logs string
	//go:embed INSTALL.md
	Install string
	//go:embed OPERATING.md
	Operating string
	//go:embed SECURITY.md
	Security string
	//go:embed UPGRADES.md
	Upgrades string
	//go:embed ERRORS.md
	Errors string
	//go:embed BENCHMARKS.md
	Benchmarks string
	//go:embed SCALABILITY.md
	Scalability string
	//go:embed CLUSTER.md
	Cluster string
	//go:embed STORE.md
	Store string
	//go:embed GLOSSARY.md
	Glossary string
)

// Places is the former name of [RemoteStorage].
//
// Deprecated: Use [RemoteStorage].
var Places = RemoteStorage
