package ship

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/sdfs"
)

// retentionInterval is the average interval between retention passes.
const retentionInterval = 10 * time.Minute

// runRetention periodically removes lines that exceed the retention limits.
func (s *Shipper) runRetention(ctx context.Context) {
	for {
		// jitter spreads out servers that started together
		_ = backoff.Sleep(ctx, retentionInterval/2+rand.N(retentionInterval))
		if ctx.Err() != nil {
			return
		}
		if err := s.removeExpired(ctx, s.cfg.Now()); err != nil && ctx.Err() == nil {
			s.cfg.Logger.Warn("cannot remove expired log lines from the store", zap.Error(err))
		}
	}
}

// removeExpired removes the expired lines of this server and of servers that are no longer alive.
// The retention limits for a dead server come from its last stored position file.
func (s *Shipper) removeExpired(ctx context.Context, now time.Time) error {
	sets := map[string][]Set{s.cfg.Node: s.cfg.Sets}
	positions, err := s.cfg.Files.List(ctx, shippedlogs.Positions+"**")
	if err != nil {
		return err
	}
	for _, info := range positions {
		node, _, _ := strings.Cut(strings.TrimPrefix(info.Name, shippedlogs.Positions), "/")
		if node == s.cfg.Node {
			continue
		}
		p, _, err := readPosition(ctx, s.cfg.Files, info.Name)
		if errors.Is(err, sdfs.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		if !s.cfg.IsAlive(p.Node) {
			sets[node] = append(sets[node], Set{Pattern: p.Pattern, Keep: p.Keep})
		}
	}
	files, err := s.cfg.Files.List(ctx, shippedlogs.Folder+"**")
	if err != nil {
		return err
	}
	for _, name := range expiredFiles(files, sets, now) {
		if err := s.cfg.Files.Remove(ctx, name); err != nil && !errors.Is(err, sdfs.ErrNotFound) {
			return err
		}
	}
	return nil
}

// expiredFiles returns the files that exceed the age or size limit of their set. A log that no
// longer matches any pattern uses the limits of the last configured set.
func expiredFiles(files []sdfs.FileInfo, sets map[string][]Set, now time.Time) (names []string) {
	type file struct {
		shippedlogs.File
		sdfs.FileInfo
	}
	type key struct {
		node string
		set  int
	}
	of := map[key][]file{}
	for _, info := range files {
		f, ok := shippedlogs.Parse(info.Name)
		list := sets[f.Node]
		if !ok || len(list) == 0 {
			continue
		}
		at := slices.IndexFunc(list, func(s Set) bool {
			match, _ := doublestar.Match(shippedlogs.LogPath(s.Pattern), f.Log)
			return match
		})
		if at < 0 {
			at = len(list) - 1
		}
		of[key{f.Node, at}] = append(of[key{f.Node, at}], file{f, info})
	}
	for k, list := range of {
		keep := sets[k.node][k.set].Keep
		slices.SortFunc(list, func(a, b file) int {
			return cmp.Or(b.End().Compare(a.End()), cmp.Compare(a.FileInfo.Name, b.FileInfo.Name))
		})
		var sum int64
		for i, f := range list { // the list is newest first; the size limit never removes the newest file
			sum += f.Size
			if keep.Age > 0 && f.End().Before(now.Add(-keep.Age)) || keep.Bytes > 0 && sum > keep.Bytes && i > 0 {
				names = append(names, f.FileInfo.Name)
			}
		}
	}
	slices.Sort(names)
	return names
}
