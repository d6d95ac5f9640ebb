package main

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
)

// version is set by the linker for a release.
var version = ""

// buildInfo describes how the binary was built.
type buildInfo struct {
	version   string // release version, or the module version
	commit    string // "" if not built from a checkout
	modified  bool   // the checkout had uncommitted changes
	time      string // commit time in RFC 3339 format
	goVersion string
	arrow     string // Arrow module version
	tags      string // comma-separated build tags
	cgo       bool
	trimmed   bool // built with -trimpath
}

// thisBuild returns the build information of the running binary.
func thisBuild() buildInfo {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return describe(version, info)
}

// describe converts info to a buildInfo. The version set by the linker takes precedence over the
// module version. If neither is set, the version is "dev".
func describe(linked string, info *debug.BuildInfo) buildInfo {
	b := buildInfo{version: linked, goVersion: cmp.Or(info.GoVersion, runtime.Version())}
	if b.version == "" && info.Main.Version != "(devel)" {
		b.version = info.Main.Version
	}
	b.version = cmp.Or(b.version, "dev")
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			b.commit = s.Value
		case "vcs.modified":
			b.modified = s.Value == "true"
		case "vcs.time":
			b.time = s.Value
		case "-tags":
			b.tags = s.Value
		case "-trimpath":
			b.trimmed = s.Value == "true"
		case "CGO_ENABLED":
			b.cgo = s.Value == "1"
		}
	}
	for _, m := range info.Deps {
		if strings.HasPrefix(m.Path, "github.com/apache/arrow-go/") {
			b.arrow = m.Version
		}
	}
	return b
}

// String returns a multiline description whose first line is the version.
func (b buildInfo) String() string {
	var sb strings.Builder
	fmt.Fprintf(&sb, "rainsql %s\n", b.version)
	line := func(name, value string) {
		if value != "" {
			fmt.Fprintf(&sb, "  %-7s %s\n", name, value)
		}
	}
	commit := b.commit
	if b.modified {
		commit += ", with uncommitted changes"
	}
	line("commit", commit)
	line("date", b.time)
	line("go", strings.TrimSpace(fmt.Sprintf("%s for %s/%s", b.goVersion, runtime.GOOS, runtime.GOARCH)))
	line("arrow", b.arrow)
	var how []string
	if b.cgo {
		how = append(how, "cgo")
	} else {
		how = append(how, "static, without cgo")
	}
	if b.trimmed {
		how = append(how, "trimmed paths")
	}
	if b.tags != "" {
		how = append(how, "tags "+b.tags)
	}
	line("build", strings.Join(how, ", "))
	return sb.String()
}

func newVersion(std streams) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Show the version and build details",
		Args:  noArgs,
		RunE:  func(*cobra.Command, []string) error { return printVersion(std, true) },
	}
}

// printVersion prints the version, followed by the build details if the argument named all is true.
func printVersion(std streams, all bool) error {
	text := thisBuild().String()
	if !all {
		text, _, _ = strings.Cut(text, "\n")
		text += "\n"
	}
	_, err := fmt.Fprint(std.printer(), text)
	return err
}
