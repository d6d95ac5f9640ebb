package postgres

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
)

// A blockRange is the content of a split that reads from a table or a query.
type blockRange struct {
	Snapshot string `json:",omitempty"` // the exported snapshot, or "" if the reader uses its own snapshot
	From     int64  `json:",omitempty"`
	To       int64  `json:",omitempty"` // 0 means the end of the table
}

// Limits on the splits of a table.
const (
	splitBlocks = 1024
	maxSplits   = 1024
)

// tableSize is the size of a table together with its partitions.
type tableSize struct {
	isStored bool  // whether the rows have physical positions; false for views and foreign tables
	bytes    int64 // total size of all partitions
	blocks   int64 // number of blocks in the largest partition
}

// descendants is a query for the OIDs of table $1 and of its partitions or children.
const descendants = `WITH RECURSIVE tree(oid) AS (
	SELECT $1::oid UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = tree.oid) `

func (tx *transaction) measure(ctx context.Context, t *table) (tableSize, error) {
	const sql = descendants + `SELECT bool_and(relkind IN ('r', 'p', 'm')), sum(pg_relation_size(oid)),
		max(pg_relation_size(oid)) / current_setting('block_size')::int FROM tree JOIN pg_class USING (oid)`
	var isStored, bytes, blocks string
	err := tx.queryValues(ctx, sql, []string{t.oid}, &isStored, &bytes, &blocks)
	return tableSize{isStored == "t", parseNumber(bytes), parseNumber(blocks)}, err
}

// rangesOf divides a table into ranges of blocks. Before PostgreSQL 14, reading a range would scan
// the whole table.
func (tx *transaction) rangesOf(ctx context.Context, t *table, o connect.Options) ([]blockRange, int64, error) {
	size, err := tx.measure(ctx, t)
	ranges := []blockRange{{}}
	if size.isStored && isParallel(o) && tx.majorVersion() >= 14 {
		step := max(splitBlocks, size.blocks/maxSplits+1)
		for at := step; at < size.blocks; at += step {
			ranges[len(ranges)-1].To = at
			ranges = append(ranges, blockRange{From: at})
		}
	}
	return ranges, size.bytes, err
}

func isParallel(o connect.Options) bool { return !strings.EqualFold(o.Custom["parallel"], "false") }

func newSplits(name, snapshot string, ranges []blockRange, bytes int64) (splits []connect.TableSplit) {
	for _, r := range ranges {
		r.Snapshot = snapshot
		data, _ := json.Marshal(r) // cannot fail for this type
		splits = append(splits, connect.TableSplit{Partition: name, Bytes: bytes / int64(len(ranges)), Data: data})
	}
	return splits
}

// Snapshot implements connector.Snapshotter. All scans of a database share one snapshot, so a join
// of its tables is consistent.
func (c *postgresConnector) Snapshot(ctx context.Context, scans []connector.BoundedScan) (release func(), _ error) {
	type exporter struct {
		*transaction
		snapshot string
	}
	exporters := map[string]*exporter{}
	release = func() {
		for _, e := range exporters {
			e.end()
		}
	}
	prepare := func(scan connector.BoundedScan, s *settings) (err error) {
		e := exporters[s.database]
		if e == nil {
			tx, err := c.begin(ctx, s, beginReading+"SET LOCAL idle_in_transaction_session_timeout = 0; ")
			if err != nil {
				return err
			}
			e = &exporter{transaction: tx}
			exporters[s.database] = e
		}
		e.settings = s
		name, ranges, bytes := "query", []blockRange{{}}, int64(0)
		if s.table != "" {
			t, err := e.findTable(ctx)
			if err != nil {
				return err
			}
			if ranges, bytes, err = e.rangesOf(ctx, t, *scan.Options); err != nil {
				return err
			}
			name = t.schema + "." + t.name
		}
		snapshot := ""
		if isParallel(*scan.Options) && len(scans)*len(ranges) > 1 {
			if e.snapshot == "" {
				err = e.queryValues(ctx, "SELECT pg_export_snapshot()", nil, &e.snapshot)
			}
			snapshot = e.snapshot
		}
		scan.Options.Splits = newSplits(name, snapshot, ranges, bytes)
		return err
	}
	for _, scan := range scans {
		s, err := c.sourceSettings(scan.Path, *scan.Options)
		if err == nil {
			err = s.explain(prepare(scan, s))
		}
		if err != nil {
			release()
			return nil, err
		}
	}
	for _, e := range exporters {
		if e.snapshot == "" { // end an unused transaction, which would needlessly hold back vacuum
			e.end()
		}
	}
	return release, nil
}

// checkSameStorage returns an error if a table has been truncated, rewritten or replaced since the
// transaction's snapshot. A snapshot does not protect against such changes, and the table would
// appear empty.
func (tx *transaction) checkSameStorage(ctx context.Context, t *table) error {
	// this statement takes a lock that prevents later changes
	if err := tx.exec(ctx, "SELECT FROM "+t.sql()+" LIMIT 0"); err != nil {
		return err
	}
	const sql = descendants + `SELECT count(*) FROM tree JOIN pg_class USING (oid)
		WHERE relfilenode <> 0 AND relfilenode IS DISTINCT FROM pg_relation_filenode(oid)`
	var changed string
	if err := tx.queryValues(ctx, sql, []string{t.oid}, &changed); err != nil || changed == "0" {
		return err
	}
	return tx.settings.changedError()
}

func (s *settings) changedError() error {
	e := s.errorf("run the query again", "the table was truncated or replaced while it was being read")
	e.Err = connector.ErrChanged
	return e
}
