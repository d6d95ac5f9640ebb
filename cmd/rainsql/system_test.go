package main

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestSystemTables checks that system tables can be read, joined and written out like any other
// table.
func TestSystemTables(t *testing.T) {
	t.Parallel()
	examples, err := filepath.Glob("../../queries/ops/*.rql")
	if err != nil || len(examples) == 0 {
		t.Fatal("there are no examples", err)
	}
	addrs := servers(t, t.TempDir(), nil, "n1", "n2")
	for _, s := range []struct{ query, out string }{
		{"FROM system.nodes FILTER alive = 'yes' TRANSFORM name, state SORT name", "name,state\nn1,active\nn2,active\n"},
		{"FROM system.nodes JOIN system.ring USING (name) AGGREGATE count(*) AS n, round(sum(share), 2) AS all", "n,all\n2,1.0\n"},
		{"FROM system.nodes TRANSFORM name, role INTO 'nodes.csv'; FROM system.files TRANSFORM name, blocks; FROM 'nodes.csv' AGGREGATE count(*) AS n", "name,blocks\nnodes.csv,1\nn\n2\n"},
		{"FROM system.jobs FILTER status = 'failed' AGGREGATE count(*) AS n", "n\n0\n"},
		{"FROM system.blocks TRANSFORM file, start, copies, nodes", "file,start,copies,nodes\nnodes.csv,0,2,n1 n2\n"},
		{"FROM system.metrics FILTER name = 'rainsql_nodes' AND of = 'active' TRANSFORM node, label, value SORT node",
			"node,label,value\nn1,status,2.0\nn2,status,2.0\n"},
		{"FROM system.logs AGGREGATE count(*) AS n", "n\n0\n"},
		{"FROM system.tasks AGGREGATE count(*) AS n", "n\n0\n"},
	} {
		if code, out, errs := invoke(t, "", "-c", s.query, "--connect", addrs[1]); code != 0 || out != s.out {
			t.Errorf("%s: exit status %d, standard output %q, standard error %q; want %q",
				s.query, code, out, errs, s.out)
		}
	}
	wants := map[string]string{
		"store_by_folder":    "folder,files,bytes\n(none),1,",
		"failed_queries":     "reason,times,last\n\"nodes.csv:2: column ",
		"longest_tasks":      "id,node,since,rows_in,waited_seconds,operators,query\n",
		"servers_in_trouble": "name,state,alive,since\n", "errors_by_server": "node,message,times,last\n",
		"too_few_copies": "file,blocks,bytes,fewest\n", "shipping": "node,name,value\n",
	}
	if code, _, _ := invoke(t, "", "-c", "FROM 'nodes.csv' TRANSFORM cast(name AS INT)", "--connect",
		addrs[0]); code != 1 {
		t.Error("a query that should fail ended with", code)
	}
	for _, path := range examples {
		name := strings.TrimSuffix(filepath.Base(path), ".rql")
		if code, out, errs := invoke(t, "", "-f", path, "--connect", addrs[0]); code != 0 || wants[name] == "" ||
			!strings.HasPrefix(out, wants[name]) {
			t.Errorf("%s: exit status %d, standard output %q, standard error %q; want %q",
				name, code, out, errs, wants[name])
		}
	}
}
