package admin

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// maxListedBlocks limits the size of system.blocks, because the rows of a system table are embedded
// in the query plan.
const maxListedBlocks = 100_000

// blockAt identifies a block by its file and offset.
type blockAt struct {
	file   string
	offset int64
}

// A blockRow is a block of a file and the servers that hold a replica of it.
type blockRow struct {
	blockAt
	block *api.Block
	nodes []string
}

// listBlocks returns system.blocks, which lists the blocks of all files and the servers that hold
// their replicas.
func listBlocks(ctx context.Context, c *client.Client) (listing.Table, error) {
	t := listing.NewTextTable("file")
	t.Column("start", types.INT) // "offset" is a reserved word
	t.Column("bytes", types.INT)
	t.Column("block", types.STRING)
	t.Column("copies", types.INT)
	t.Column("nodes", types.STRING)
	store := files.NewClusterStore(c)
	defer store.Close() //nolint:errcheck // nothing was written
	all, err := store.ServerUsage(ctx)
	if err != nil {
		return listing.Table{}, err
	}
	if all.GetBlocks() > maxListedBlocks {
		return listing.Table{}, fmt.Errorf("the store has %d blocks, but a system table is limited to %d rows; "+
			"use 'rainsql fs check' to check all blocks, or 'rainsql fs locate' to list the blocks of one file",
			all.GetBlocks(), maxListedBlocks)
	}
	at := map[blockAt]*blockRow{}
	var silent []string
	for _, n := range all.GetServers() {
		if n.GetStatus() == state.Evicted.String() {
			continue
		}
		held, err := store.HeldBlocks(ctx, state.ID(n.GetNode()))
		if ctx.Err() != nil {
			return listing.Table{}, err
		}
		if err != nil {
			silent = append(silent, n.GetName())
			continue
		}
		for _, b := range held {
			if b.GetFile() == "" {
				continue
			}
			key := blockAt{b.GetFile(), b.GetOffset()}
			if at[key] == nil {
				at[key] = &blockRow{blockAt: key, block: b.GetBlock()}
			}
			at[key].nodes = append(at[key].nodes, n.GetName())
		}
	}
	if err := lostBlocks(ctx, store, at); err != nil {
		return listing.Table{}, err
	}
	rows := make([]*blockRow, 0, len(at))
	for _, r := range at {
		rows = append(rows, r)
	}
	slices.SortFunc(rows, func(a, b *blockRow) int {
		return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.offset, b.offset))
	})
	for _, r := range rows {
		slices.Sort(r.nodes)
		t.Add(r.file, r.offset, r.block.GetLength(), namespace.BlockID(r.block.GetId()), len(r.nodes),
			strings.Join(r.nodes, " "))
	}
	if len(silent) > 0 {
		return t, fmt.Errorf("no response from %s: replicas stored there are not counted", strings.Join(silent, ", "))
	}
	return t, nil
}

// lostBlocks adds rows for the blocks that no server holds. It looks up a file only if fewer of its
// blocks were listed than expected.
func lostBlocks(ctx context.Context, store *files.ClusterStore, at map[blockAt]*blockRow) error {
	found := map[string]int{}
	for key := range at {
		found[key.file]++
	}
	all, err := store.List(ctx, "")
	if err != nil {
		return err
	}
	for _, info := range all {
		if found[info.Name] >= info.Blocks {
			continue
		}
		list, err := store.Locate(ctx, info.Name)
		if err != nil {
			return err
		}
		for _, b := range list {
			if key := (blockAt{info.Name, b.GetOffset()}); at[key] == nil {
				at[key] = &blockRow{blockAt: key, block: b.GetBlock()}
			}
		}
	}
	return nil
}

// listMetrics returns system.metrics, which contains the /metrics page of every server.
func listMetrics(ctx context.Context, c *client.Client) (listing.Table, error) {
	t := listing.NewTextTable("node", "name", "label", "of")
	t.Column("value", types.FLOAT)
	var resp *api.MetricsResponse
	err := c.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewLogsClient(conn).Metrics(ctx, &api.MetricsRequest{})
		return err
	})
	if err != nil {
		return listing.Table{}, err
	}
	var silent []string
	for _, n := range resp.GetNodes() {
		if n.GetError() != "" {
			silent = append(silent, n.GetNode())
		}
		for line := range bytes.Lines(n.GetPage()) {
			if name, label, of, value, ok := readMetric(strings.TrimSuffix(string(line), "\n")); ok {
				t.Add(n.GetNode(), name, label, of, value)
			}
		}
	}
	if len(silent) > 0 {
		return t, fmt.Errorf("no response from %s", strings.Join(silent, ", "))
	}
	return t, nil
}

// readMetric parses a line of a metrics page, either NAME VALUE or NAME{LABEL="OF"} VALUE. If the
// line has no label, the label name and label value are returned as nil.
func readMetric(line string) (name string, label, of any, value float64, ok bool) {
	end := strings.LastIndexByte(line, ' ')
	if end < 0 || line[0] == '#' {
		return "", nil, nil, 0, false
	}
	value, err := strconv.ParseFloat(line[end+1:], 64)
	name = line[:end]
	if at := strings.IndexByte(name, '{'); at > 0 && err == nil {
		key, text, _ := strings.Cut(strings.TrimSuffix(name[at+1:], "}"), "=")
		inner, bad := strconv.Unquote(text)
		name, label, of, err = name[:at], key, inner, bad
	}
	return name, label, of, value, err == nil
}
