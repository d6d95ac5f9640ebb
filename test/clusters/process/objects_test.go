package process

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/objectstore"
)

// newRealStore starts the first S3 server listed in RAINSQL_TEST_S3, which "make objects" sets.
func newRealStore(t *testing.T) *objectstore.Process {
	t.Helper()
	programs := objectstore.Programs()
	if len(programs) == 0 {
		t.Skip("make objects runs it, with a real S3 server")
	}
	return objectstore.StartProcess(t, programs[0], endWithParent())
}

// objectsCluster starts three servers with access to the object store and returns an engine
// configuration that runs queries on them.
func objectsCluster(t *testing.T, s *objectstore.Process) (*Cluster, *client.Client, engine.Config) {
	t.Helper()
	secrets := filepath.Join(t.TempDir(), "secrets")
	text := ""
	for _, name := range []string{"AWS_ENDPOINT_URL", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_REGION"} {
		text += name + "=" + s.Getenv(name) + "\n"
	}
	if err := os.WriteFile(secrets, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c := New(t, program(t), Options{Servers: 3, Args: []string{"--secrets", secrets}})
	cl := c.Client()
	store := files.OpenStore(cl)
	t.Cleanup(func() { _ = store.Close() })
	return c, cl, engine.Config{
		Files: store, Remote: true, Run: queryclient.NewRunner(cl),
		External: places.NewExternalClients(external.Access{Getenv: s.Getenv}),
	}
}

func kills(t *testing.T) int {
	t.Helper()
	n, err := strconv.Atoi(os.Getenv("RAINSQL_TEST_KILLS"))
	if err != nil {
		return 100
	}
	return n
}

// TestObjectsClientKilled kills clients, and sometimes the object store, during uploads. Each
// object must be either complete or absent.
func TestObjectsClientKilled(t *testing.T) {
	s := newRealStore(t)
	const rows = 1_000_000
	all, whole := kills(t), 0
	usual := 2 * time.Second
	for i := range all {
		name := fmt.Sprintf("s3://bucket/w/%d.csv", i)
		writer := exec.Command(program(t), "-c",
			fmt.Sprintf("FROM range(%d) AS r TRANSFORM value AS n, value * 7 AS m INTO '%s'", rows, name))
		writer.Env = append(os.Environ(), "AWS_ENDPOINT_URL="+s.URL, "AWS_ACCESS_KEY_ID=test",
			"AWS_SECRET_ACCESS_KEY=testtest", "AWS_REGION=us-east-1")
		began := time.Now()
		if err := writer.Start(); err != nil {
			t.Fatal(err)
		}
		switch {
		case i%10 == 0: // the client must wait for the object store to restart
			time.Sleep(rand.N(usual))
			s.Kill()
			time.Sleep(rand.N(time.Second))
			s.Start()
		case i%10 > 1:
			time.Sleep(rand.N(usual))
			_ = writer.Process.Kill()
		}
		err := writer.Wait()
		if i == 1 {
			usual = time.Since(began)
		}
		info, missing := os.Stat(filepath.Join(s.Dir, "bucket", "w", fmt.Sprint(i, ".csv")))
		switch {
		case err == nil && missing != nil:
			t.Errorf("%s was written, and is not there", name)
		case i%10 <= 1 && err != nil:
			t.Errorf("%s: %v", name, err)
		case missing == nil:
			whole++
			text, err := os.ReadFile(filepath.Join(s.Dir, "bucket", "w", info.Name()))
			if err != nil || strings.Count(string(text), "\n") != rows+1 ||
				!strings.HasSuffix(string(text), fmt.Sprintf("\n%d,%d\n", rows-1, 7*(rows-1))) {
				t.Errorf("%s is not whole: %d bytes, %v", name, len(text), err)
			}
		}
	}
	t.Logf("%d of %d objects were written", whole, all)
}

// TestObjectsServersKilled kills servers and the object store while a job writes objects. Each row
// must be written exactly once.
func TestObjectsServersKilled(t *testing.T) {
	s := newRealStore(t)
	c, _, cfg := objectsCluster(t, s)
	ask := func(query string) string {
		t.Helper()
		got, err := enginetest.Run(t, cfg, nil, "test.rql", query)
		if err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		return got
	}
	add := func(from, n int) {
		t.Helper()
		var text strings.Builder
		for i := range n {
			fmt.Fprintf(&text, "%d\n", from+i)
		}
		w, err := cfg.Files.Create(context.Background(), "numbers.csv", sdfs.Append)
		if err == nil {
			_, err = w.Write([]byte(text.String()))
		}
		if err == nil {
			err = w.Commit(context.Background())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	ask("FROM range(1) AS r TRANSFORM value AS n INTO 'numbers.csv'")
	runJob := exec.Command(program(t), "--connect", c.Servers[0].Addr(), "-c",
		"CREATE JOB copy AS FROM 'numbers.csv' FOLLOW INTO 's3://bucket/out/' (format = 'csv', roll = '0s')")
	if out, err := runJob.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	next := 1
	for range kills(t) {
		add(next, 50)
		next += 50
		time.Sleep(rand.N(300 * time.Millisecond))
		if rand.IntN(5) == 0 {
			s.Kill()
			time.Sleep(rand.N(time.Second))
			s.Start()
			continue
		}
		victim := c.Servers[rand.IntN(len(c.Servers))]
		victim.Kill()
		time.Sleep(rand.N(200 * time.Millisecond))
		victim.Start()
		c.WaitReady()
	}
	want := fmt.Sprintf("c,d,s\n%d,%d,%d\n", next, next, next*(next-1)/2)
	c.WaitUntil("all rows are in the store, each once", time.Minute, func() string {
		got, err := enginetest.Run(t, cfg, nil, "test.rql",
			"FROM 's3://bucket/out/*.csv' AGGREGATE count(*) AS c, count(DISTINCT n) AS d, sum(n) AS s")
		if got == want && err == nil {
			return ""
		}
		return fmt.Sprintf("%q, not %q, %v", got, want, err)
	})
	ask("FROM 's3://bucket/out/*.csv' ASSERT n >= 0 AGGREGATE count(*) AS c")
}
