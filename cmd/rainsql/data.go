package main

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// commonFlags holds the flags shared by the commands that run queries or transfer files.
type commonFlags struct {
	std      streams
	signals  *interrupts
	data     string
	progress string
	names    func(cmd *cobra.Command, word string) []string // completes a file name in the store
}

func (c *commonFlags) register(root *cobra.Command) {
	fl := root.PersistentFlags()
	fl.StringVar(&c.data, "data", "",
		"directory of the embedded file store (default "+filepath.Join("$XDG_DATA_HOME", "rainsql")+")")
	fl.StringVar(&c.progress, "progress", "auto", "show the progress of queries and transfers: auto, on or off")
}

func (c *commonFlags) check() error {
	switch c.progress {
	case "auto", "on", "off":
		return nil
	}
	return usagef("unknown --progress %q: use auto, on or off", c.progress)
}

// dataDir returns the directory of the embedded store, or "" if the home directory is unknown.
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

// engine returns an engine that uses the embedded store. The caller must close it.
func (c *commonFlags) engine() *engine.Engine {
	return engine.New(engine.Config{Store: c.storeConfig()})
}

func (c *commonFlags) storeConfig() sdfs.Config { return sdfs.Config{Dir: c.dataDir()} }

// showsProgress reports whether to show progress. With --progress=auto, it is shown only on a
// terminal that supports redrawing a line.
func (c *commonFlags) showsProgress() bool {
	switch c.progress {
	case "on":
		return true
	case "off":
		return false
	}
	return stdio.IsTerminal(c.std.err) && stdio.SupportsDrawing()
}
