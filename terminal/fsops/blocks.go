package fsops

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/placement"
)

func formatRingPosition(at uint64) string { return fmt.Sprintf("%016x", at) }

// copiesTable returns an empty result table for fs locate.
func copiesTable() listing.Table {
	var t listing.Table
	t.Column("offset", types.INT)
	t.Column("bytes", types.INT)
	for _, name := range []string{"block", "position", "node", "node_position", "state"} {
		t.Column(name, types.STRING)
	}
	return t
}

// Locate lists the blocks of a file and their replicas.
func (f *Ops) Locate(ctx context.Context, args []string) error {
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		t := copiesTable()
		if s.remote == nil {
			err := s.eachBlock(ctx, args[0], func(off int64, b namespace.Block) {
				t.Add(off, b.Length, b.ID, formatRingPosition(placement.Position(b.ID)), localNode, nil, files.CopyHere)
			})
			if err != nil {
				return err
			}
			return f.show(t)
		}
		list, err := s.remote.Locate(ctx, args[0])
		if err != nil {
			return err
		}
		for _, at := range list {
			for _, c := range at.GetCopies() {
				var pos any
				if c.Position != nil {
					pos = formatRingPosition(c.GetPosition())
				}
				t.Add(at.GetOffset(), at.GetBlock().GetLength(), namespace.BlockID(at.GetBlock().GetId()),
					formatRingPosition(at.GetPosition()), c.GetName(), pos, c.GetState())
			}
		}
		return f.show(t)
	})
}

// eachBlock calls the visit callback for each block of the named file.
func (s *fileStore) eachBlock(ctx context.Context, name string, visit func(off int64, b namespace.Block)) error {
	file, err := s.OpenFile(ctx, name)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read-only
	for off, b := range file.Blocks() {
		visit(off, b)
	}
	return nil
}

// Storage shows storage usage by node, or lists the blocks on one node.
func (f *Ops) Storage(ctx context.Context, args []string) error {
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		if len(args) > 0 {
			return f.listHeldBlocks(ctx, s, args[0])
		}
		t := listing.NewTextTable("node", "state", "answers")
		t.Column("positions", types.INT)
		t.Column("share", types.FLOAT)
		for _, name := range []string{
			"blocks", "disk_bytes", "dead_bytes", "trash_bytes", "memory_bytes", "cache_bytes", "free_bytes",
			"missing", "bad",
		} {
			t.Column(name, types.INT)
		}
		if s.remote == nil {
			u := s.embedded.Usage()
			t.Add(localNode, "active", "yes", nil, 1, u.Blocks, u.DiskBytes, u.DeadBytes, u.TrashBytes, u.MemoryBytes,
				u.CacheBytes, nil, nil, nil)
			return f.show(t)
		}
		all, err := s.remote.ServerUsage(ctx)
		if err != nil {
			return err
		}
		for _, n := range all.GetServers() {
			row := []any{
				n.GetName(), n.GetStatus(), "no", n.GetPositions(), fmt.Sprintf("%.4f", n.GetShare()), nil, nil, nil,
				nil, nil, nil, nil, nil, nil,
			}
			if u := n.GetUsage(); u != nil {
				row = append(row[:5], u.GetBlocks(), u.GetDiskBytes(), u.GetDeadBytes(), u.GetTrashBytes(),
					u.GetMemoryBytes(), u.GetCacheBytes(), nullIfNegative(u.GetFreeBytes()), u.GetMissing(), u.GetBad())
				row[2] = "yes"
			}
			t.Add(row...)
		}
		return f.show(t)
	})
}

func nullIfNegative(n int64) any {
	if n < 0 {
		return nil
	}
	return n
}

func (f *Ops) listHeldBlocks(ctx context.Context, s *fileStore, node string) error {
	t := listing.NewTextTable("block", "position")
	t.Column("bytes", types.INT)
	t.Column("file", types.STRING)
	t.Column("offset", types.INT)
	t.Column("owner", types.STRING)
	if s.remote == nil {
		if err := embeddedNode(node); err != nil {
			return err
		}
		return f.listOwnBlocks(ctx, s, t)
	}
	id, err := s.node(ctx, node)
	if err != nil {
		return err
	}
	list, err := s.remote.HeldBlocks(ctx, id)
	if err != nil {
		return err
	}
	for _, b := range list {
		var file, off any
		if b.GetFile() != "" {
			file, off = b.GetFile(), b.GetOffset()
		}
		owner := "no"
		if b.GetOwner() {
			owner = "yes"
		}
		block := namespace.BlockID(b.GetBlock().GetId())
		t.Add(block, formatRingPosition(placement.Position(block)), b.GetBlock().GetLength(), file, off, owner)
	}
	return f.show(t)
}

// listOwnBlocks lists the blocks of the embedded store.
func (f *Ops) listOwnBlocks(ctx context.Context, s *fileStore, t listing.Table) error {
	all, err := s.List(ctx, "")
	if err != nil {
		return err
	}
	for _, info := range all {
		err := s.eachBlock(ctx, info.Name, func(off int64, b namespace.Block) {
			t.Add(b.ID, formatRingPosition(placement.Position(b.ID)), b.Length, info.Name, off, "yes")
		})
		if err != nil {
			return err
		}
	}
	return f.show(t)
}

// DiskUsage shows the disk usage of the store, or of the files and directories that match a glob.
func (f *Ops) DiskUsage(ctx context.Context, args []string) error {
	if len(args) > 0 {
		return f.sizes(ctx, args[0])
	}
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		t := listing.Table{}
		t.Column("what", types.STRING)
		t.Column("count", types.INT)
		t.Column("bytes", types.INT)
		var rows [][]any
		if s.remote == nil {
			rows = storeUsageRows(s.embedded.Usage())
		} else {
			all, err := s.remote.ServerUsage(ctx)
			if err != nil {
				return err
			}
			rows = clusterUsageRows(all)
		}
		for _, row := range rows {
			t.Add(row...)
		}
		return f.show(t)
	})
}

// sizes shows the file count and size of each file and directory that matches pattern, sorted by
// name. Directory names end with /.
func (f *Ops) sizes(ctx context.Context, pattern string) error {
	pattern = strings.TrimSuffix(pattern, "/")
	// The "/**" suffix also matches everything that the pattern itself matches.
	list, err := f.find(ctx, escapeBraces.Replace(pattern)+"/**")
	if len(list) > 0 {
		pattern = escapeBraces.Replace(pattern)
	} else if err == nil && strings.Contains(pattern, "{") { // the braces are glob syntax, not part of a name
		list, err = f.find(ctx, pattern+"/**")
	}
	if err != nil {
		return err
	}
	if len(list) == 0 {
		return fmt.Errorf("no file or directory matches %q", pattern)
	}
	t := listing.NewTextTable("what")
	t.Column("count", types.INT)
	t.Column("bytes", types.INT)
	type size struct{ files, bytes int64 }
	sizes := map[string]size{}
	for _, info := range list {
		name := matchedPart(pattern, info.Name)
		s := sizes[name]
		sizes[name] = size{s.files + 1, s.bytes + info.Size}
	}
	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		t.Add(name, sizes[name].files, sizes[name].bytes)
	}
	return f.show(t)
}

// matchedPart returns the topmost parent directory of name that matches pattern, with a trailing /.
// If no parent matches, it returns name.
func matchedPart(pattern, name string) string {
	for i, c := range name {
		if c == '/' && doublestar.MatchUnvalidated(pattern, name[:i]) {
			return name[:i+1]
		}
	}
	return name
}

// storeUsageRows returns the rows of fs du for the embedded store.
func storeUsageRows(u sdfs.Usage) [][]any {
	return [][]any{
		{"files", u.Files, u.LogicalBytes},
		{"blocks", u.Blocks, u.DiskBytes},
		{"dead", nil, u.DeadBytes},
		{"log", nil, u.LogBytes},
		{"trash", nil, u.TrashBytes},
		{"memory tier", nil, u.MemoryBytes},
		{"cache", nil, u.CacheBytes},
	}
}

// clusterUsageRows returns the rows of fs du for a cluster, summed over the nodes that responded.
func clusterUsageRows(all *api.FilesUsageResponse) [][]any {
	var sum api.UsageResponse
	answer, silent := 0, 0
	for _, n := range all.GetServers() {
		u := n.GetUsage()
		if u == nil {
			silent++
			continue
		}
		answer++
		sum.Blocks += u.GetBlocks()
		sum.DiskBytes += u.GetDiskBytes()
		sum.DeadBytes += u.GetDeadBytes()
		sum.TrashBytes += u.GetTrashBytes()
		sum.MemoryBytes += u.GetMemoryBytes()
		sum.CacheBytes += u.GetCacheBytes()
		sum.FreeBytes += max(0, u.GetFreeBytes())
	}
	return [][]any{
		{"files", all.GetFiles(), all.GetBytes()},
		{"blocks", all.GetBlocks(), nil},
		{"copies", sum.GetBlocks(), sum.GetDiskBytes()},
		{"dead", nil, sum.GetDeadBytes()},
		{"trash", nil, sum.GetTrashBytes()},
		{"memory tier", nil, sum.GetMemoryBytes()},
		{"cache", nil, sum.GetCacheBytes()},
		{"free", nil, sum.GetFreeBytes()},
		{"nodes responding", answer, nil},
		{"nodes not responding", silent, nil},
	}
}
