// Package registry lists the connectors and resolves paths to them.
package registry

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/kafka"
	"github.com/rainsql/rainsql/connect/postgres"
	"github.com/rainsql/rainsql/connect/s3"
	"github.com/rainsql/rainsql/connect/web"
	"github.com/rainsql/rainsql/internal/secrets"
)

// drivers lists the connectors that have URL schemes. Add new connectors here.
var drivers = []*connector.Driver{
	fileSystem(&web.System),
	fileSystem(&s3.System),
	&kafka.Driver,
	&postgres.Driver,
}

// These connectors have no URL schemes. They are created by engine/places, because they take part
// in a session's transaction.
var (
	// Disk is the local disk, for paths such as ./name.
	Disk = &connector.Driver{Capabilities: connector.Capabilities{Files: true, Appendable: true}}
	// Store is the file store, for bare names.
	Store = &connector.Driver{Capabilities: connector.Capabilities{
		Files: true, Appendable: true, Shared: true, WorkersWrite: true, Checkpointed: true, Managed: true,
	}}
)

// unknown is the placeholder driver for URLs with an unrecognized scheme. Planning treats such URLs
// as remote files, and the error is reported when they are opened.
var unknown = fileSystem(&external.System{})

func fileSystem(s *external.System) *connector.Driver {
	return &connector.Driver{
		Schemes: s.Schemes, FileSystem: s,
		Capabilities: connector.Capabilities{Files: true, Shared: true, Versioned: true, Remote: true},
	}
}

// Register adds a connector. It is meant for programs that embed the engine, and must be called
// from an init function.
func Register(d *connector.Driver) { drivers = append(drivers, d) }

// Lookup returns the driver for a path. It never returns nil.
func Lookup(path string) *connector.Driver {
	switch {
	case connect.IsLocal(path):
		return Disk
	case connect.IsStored(path):
		return Store
	}
	scheme := schemeOf(path)
	for _, d := range drivers {
		if slices.Contains(d.Schemes, scheme) {
			return d
		}
	}
	return unknown
}

// LookupURL is like Lookup, but returns an error if no connector handles the URL's scheme.
func LookupURL(url string) (*connector.Driver, error) {
	if d := Lookup(url); len(d.Schemes) > 0 {
		return d, nil
	}
	var known []string
	for _, d := range drivers {
		known = append(known, d.Schemes...)
	}
	scheme := schemeOf(url)
	return nil, &connect.Error{
		File: secrets.Mask(url), Msg: scheme + ":// is not a supported URL scheme",
		Hint: connect.Suggest(scheme, known),
	}
}

func schemeOf(url string) string {
	scheme, _, _ := strings.Cut(url, "://")
	return strings.ToLower(scheme)
}
