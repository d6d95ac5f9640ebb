module github.com/rainsql/rainsql/internal/tools/apidiff

go 1.26.8

require (
	golang.org/x/exp v0.0.0-20260112195511-716be5621a96
	golang.org/x/tools v0.54.0
)

require (
	golang.org/x/mod v0.44.0 // indirect
	golang.org/x/sync v0.25.0 // indirect
)
