// Package registry lists the connectors and resolves paths to them.
package registry

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/s3"
	"github.com/rainsql/rainsql/connect/web"
	"github.com/rainsql/rainsql/internal/secrets"
)

// drivers are the connectors that have URLs. To add one, add a line.
var drivers = []*connector.Driver{
	fileSystem(&web.System),
	fileSystem(&s3.System),
}

// The connectors without URLs. They take part in a session's transaction, so engine/places creates them.
var (
	// Disk is the local disk, for paths such as ./name.
	Disk = &connector.Driver{Capabilities: connector.Capabilities{Files: true, Appendable: true}}
	// Store is the file store, for bare names.
	Store = &connector.Driver{Capabilities: connector.Capabilities{
		Files: true, Appendable: true, Shared: true, WorkersWrite: true, Checkpointed: true, Managed: true,
	}}
)

// unknown lets planning treat any other URL as a remote file, until opening it reports the error.
var unknown = fileSystem(&external.System{})

func fileSystem(s *external.System) *connector.Driver {
	return &connector.Driver{
		Schemes: s.Schemes, FileSystem: s,
		Capabilities: connector.Capabilities{Files: true, Shared: true, Versioned: true, Remote: true},
	}
}

// Register adds a connector of a program that embeds the engine. Call it from an init function.
func Register(d *connector.Driver) { drivers = append(drivers, d) }

// Lookup returns the driver of a path. It is never nil.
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

// LookupURL is Lookup for a URL, with an error if no connector has its scheme.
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
		File: secrets.Mask(url), Msg: scheme + ":// is not a kind of address that is known", Hint: connect.Suggest(scheme, known),
	}
}

func schemeOf(url string) string {
	scheme, _, _ := strings.Cut(url, "://")
	return strings.ToLower(scheme)
}
