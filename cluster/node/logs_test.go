package node

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/cluster/logs"
)

// TestRelativeDataFolder checks that the node's own log has a single absolute path. Otherwise it
// would also be treated as a watched file, and its lines would appear twice.
func TestRelativeDataFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	cfg, err := Config{Dir: "data", Listen: "127.0.0.1:0"}.withDefaults()
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{logs.OwnPattern(cfg.ownLogs)}; !filepath.IsAbs(cfg.ownLogs) || !slices.Equal(cfg.Logs, want) {
		t.Errorf("the node watches %v, and its own log is %v", cfg.Logs, want)
	}
	if sets := cfg.logSets(); len(sets) != 1 {
		t.Errorf("it ships %v", sets)
	}
}
