package main

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// commonFlags are the flags of every command that runs or moves something.
type commonFlags struct {
	std      streams
	signals  *interrupts
	data     string
	progress string
	names    func(cmd *cobra.Command, word string) []string // files of the store that begin so, for Tab
}

func (c *commonFlags) register(root *cobra.Command) {
	fl := root.PersistentFlags()
	fl.StringVar(&c.data, "data", "", "folder of the embedded file store (default "+filepath.Join("$XDG_DATA_HOME", "rainsql")+")")
	fl.StringVar(&c.progress, "progress", "auto", "show the progress of queries and transfers: auto, on or off")
}

func (c *commonFlags) check() error {
	switch c.progress {
	case "auto", "on", "off":
		return nil
	}
	return usagef("unknown --progress %q: use auto, on or off", c.progress)
}

// dataDir is where the embedded store lies; "" if no home is known.
func (c *commonFlags) dataDir() string {
	if c.data != "" {
		return c.data
	}
	if dir := os.Getenv("XDG_DATA_HOME"); filepath.IsAbs(dir) {
		return filepath.Join(dir, "rainsql")
	}
	if home, err := os.UserHomeDir(); err == nil {
		return filepath.Join(home, ".local", "share", "rainsql")
	}
	return ""
}

// engine returns an engine over the embedded store. The caller closes it.
func (c *commonFlags) engine() *engine.Engine {
	return engine.New(engine.Config{Store: c.storeConfig()})
}

func (c *commonFlags) storeConfig() sdfs.Config { return sdfs.Config{Dir: c.dataDir()} }

// showsProgress reports whether progress is shown: on a terminal that can draw over a
// line, or where it is asked for.
func (c *commonFlags) showsProgress() bool {
	switch c.progress {
	case "on":
		return true
	case "off":
		return false
	}
	return stdio.IsTerminal(c.std.err) && stdio.SupportsDrawing()
}
