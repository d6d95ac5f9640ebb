package node

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/logs"
	"github.com/rainsql/rainsql/cluster/logs/ship"
	"github.com/rainsql/rainsql/cluster/state"
)

// logDefaults validates the log options, applies their defaults, and makes the patterns absolute.
func (c *Config) logDefaults() (err error) {
	if c.ownLogs, err = filepath.Abs(filepath.Join(c.Dir, "logs")); err != nil {
		return err
	}
	if len(c.Logs) == 0 {
		c.Logs = []string{logs.OwnPattern(c.ownLogs)}
	}
	c.Logs = slices.Clone(c.Logs)
	for i, p := range c.Logs {
		if err := logs.CheckPattern(p); err != nil {
			return fmt.Errorf("--watch-logs: %w", err)
		}
		if c.Logs[i], err = filepath.Abs(p); err != nil {
			return err
		}
	}
	c.KeepLogs = maps.Clone(c.KeepLogs)
	for p, keep := range c.KeepLogs {
		if p == "" {
			continue
		}
		abs, err := filepath.Abs(p)
		if err != nil {
			return err
		}
		if !slices.Contains(c.Logs, abs) {
			return fmt.Errorf("--keep-logs: %s is not one of the --watch-logs patterns", p)
		}
		c.KeepLogs[abs] = keep
	}
	if len(c.KeepLogs) > 0 && !c.ShipLogs {
		return errors.New("--keep-logs requires --ship-logs, because it applies only to logs in the store")
	}
	return nil
}

// logSets returns the sets of files that the node ships: its own log and the watched logs.
func (c *Config) logSets() []ship.Set {
	var sets []ship.Set
	for _, p := range append([]string{logs.OwnPattern(c.ownLogs)}, c.Logs...) {
		if slices.ContainsFunc(sets, func(s ship.Set) bool { return s.Pattern == p }) {
			continue
		}
		keep, found := c.KeepLogs[p]
		if !found {
			keep = c.KeepLogs[""]
		}
		sets = append(sets, ship.Set{Pattern: p, Keep: keep})
	}
	return sets
}

// registerLogs registers the log search service.
func (n *Node) registerLogs() {
	api.RegisterLogsServer(n.server, &logs.Service{
		Self: n.self.id, Name: n.cfg.Name, Patterns: n.cfg.Logs, OwnLog: n.cfg.ownLogs, State: func() *state.State {
			return n.coord.State()
		}, Dial: n.dial, Pinger: n.pinger, RequireRole: requireRole, Files: n.store.files,
		MetricsPage: func() []byte { return n.metricsPage().Bytes() },
	})
}

// startShipping starts copying logs to the store if ShipLogs is set.
func (n *Node) startShipping() error {
	if !n.cfg.ShipLogs {
		return nil
	}
	n.shipper = ship.Start(ship.Config{
		Node: n.cfg.Name, Self: n.self.id.String(), Sets: n.cfg.logSets(), Files: n.store.files, WaitReady: n.WaitReady,
		IsAlive: n.isRunning, IsBusy: func() bool { return n.queries.worker.RunningParts() > 0 },
		MaxBacklog: n.cfg.LogBacklog, Logger: n.log,
		Now: func() time.Time { return time.UnixMicro(n.coord.State().Time()) },
	})
	n.stop.push(func() error { n.shipper.Close(); return nil })
	return nil
}

// isRunning reports whether the node with the given ID is alive in gossip.
func (n *Node) isRunning(id string) bool {
	for m := range n.coord.State().Nodes() {
		if m.ID.String() == id {
			return m.Status != state.Evicted && n.isAlive(m.ID, m.Incarnation)
		}
	}
	return false
}
