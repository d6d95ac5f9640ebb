package pipelines

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/rainsql/rainsql/test/services"
)

// A target is a topic or a table that receives rows with a single column named n.
type target struct {
	url     string
	service interface {
		Kill()
		Start()
	}
	numbers func() string // returns the sorted values
}

func forEachTarget(t *testing.T, test func(*testing.T, target)) {
	t.Run("Kafka", func(t *testing.T) {
		t.Parallel()
		k := services.StartKafka(t)
		test(t, target{k.URL + "/numbers", k, func() string {
			return sorted(strings.NewReplacer(`{"n":`, "", "}", "").Replace(texts(k.Consume(t, "numbers"))))
		}})
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		t.Parallel()
		db := services.StartPostgres(t)
		test(t, target{db.URL + "/numbers", db, func() string {
			rows, _ := db.Try("SELECT n FROM numbers") // the job may not have created the table yet
			return sorted(rows)
		}})
	})
}

// A counter appends consecutive numbers to the file numbers.csv in the store.
type counter struct {
	user
	written string
	next    int
}

func (c *counter) add(count int) {
	c.t.Helper()
	c.run(fmt.Sprintf("FROM range(%d, %d) TRANSFORM value AS n INTO 'numbers.csv' (mode = 'append')", c.next, c.next+count))
	for range count {
		c.written, c.next = c.written+fmt.Sprintln(c.next), c.next+1
	}
}

func TestTargetOutage(t *testing.T) {
	t.Parallel()
	forEachTarget(t, func(t *testing.T, to target) {
		u, cluster := newCluster(t, 1, []string{to.url})
		c := counter{user: u}
		c.add(10)
		u.run("SET outbox_limit = '10KB'; CREATE JOB copy AS FROM 'numbers.csv' FOLLOW INTO '" + to.url + "'")
		await(t, sorted(c.written), to.numbers)

		to.service.Kill()
		c.add(5000)
		u.awaitOutput("job show copy", "the outbox for "+to.url+" is full")
		u.awaitOutput("status", "copy", to.url+" is behind", "connection refused")
		c.add(10)
		u.awaitOutput("job show copy", "rows 5010 read")
		cluster.Servers[0].Kill()
		cluster.Servers[0].Start()
		to.service.Start()
		await(t, sorted(c.written), to.numbers)

		c.add(10)
		u.run("DROP JOB copy DRAIN")
		u.awaitRows("SELECT count(*) FROM system.files WHERE name LIKE '%outbox%'", "0")
		await(t, sorted(c.written), to.numbers)
	})
}

// TestRefusedRows checks that a job can get past a row in its outbox that the target rejects.
func TestRefusedRows(t *testing.T) {
	t.Parallel()
	k, db := services.StartKafka(t), services.StartPostgres(t, "fsync=off")
	u, _ := newCluster(t, 1, []string{k.URL, db.URL})
	u.run(`FROM range(100) TRANSFORM nullif(value, 7) AS id,
		CASE value WHEN 20 THEN chr(0) WHEN 99 THEN repeat('x', 2000000) ELSE 'ok' END AS v INTO 'rows.jsonl'`)
	db.Run(t, "CREATE TABLE appended (id int CHECK (id <> 50), v text)")
	for name, c := range map[string]struct{ target, reason, refused, rows string }{
		"large":    {"'" + k.URL + "/large' (format = 'json'", "too large", "1 row", "99,4844"},
		"appended": {"'" + db.URL + "/appended' (mode = 'append'", "U+0000", "2 rows", "98,4873"},
		"keyed":    {"'" + db.URL + "/keyed' (key = id", "U+0000", "2 rows", "98,4923"},
	} {
		job := "CREATE OR REPLACE JOB " + name + " AS FROM 'rows.jsonl' FOLLOW INTO " + c.target
		u.run(job + ")")
		u.awaitOutput("job show "+name, c.reason, "add on_error = 'skip'")
		u.run(job + ", on_error = 'skip')")
		u.awaitOutput("job show "+name, "has refused "+c.refused)
		url, _, _ := strings.Cut(c.target, " ")
		u.awaitRows("SELECT count(*), sum(id) FROM "+url, c.rows)
	}
	db.Run(t, "DROP TABLE keyed")
	u.run("TRANSFORM 100 AS id, 'ok' AS v INTO 'rows.jsonl' (mode = 'append')")
	u.awaitOutput("job show keyed", "the table has been dropped")
}

// TestSavepoint checks that a restored job does not repeat the rows from before its savepoint.
func TestSavepoint(t *testing.T) {
	t.Parallel()
	forEachTarget(t, func(t *testing.T, to target) {
		u, _ := newCluster(t, 1, []string{to.url})
		c, query := counter{user: u}, " AS FROM 'numbers.csv' FOLLOW INTO '"+to.url+"'"
		c.add(10)
		u.run("CREATE JOB copy" + query)
		await(t, sorted(c.written), to.numbers)
		c.add(10)
		await(t, sorted(c.written), to.numbers)
		u.run("CREATE SAVEPOINT 'saved/' FOR JOB copy; DROP JOB copy")
		c.add(10)
		u.run("CREATE JOB copy FROM SAVEPOINT 'saved/'" + query)
		await(t, sorted(c.written), to.numbers)
	})
}

// A replyDropper is a proxy that closes a connection instead of forwarding the reply to a commit.
// It does so only a given number of times.
type replyDropper struct {
	net.Listener
	isCommit       func(request []byte) bool
	dropped, limit atomic.Int32
}

func newReplyDropper(t *testing.T, isCommit func([]byte) bool) *replyDropper {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return &replyDropper{Listener: l, isCommit: isCommit}
}

func (d *replyDropper) Accept() (net.Conn, error) {
	conn, err := d.Listener.Accept()
	return &droppingConn{Conn: conn, dropper: d}, err
}

type droppingConn struct {
	net.Conn
	dropper  *replyDropper
	isDoomed atomic.Bool
}

func (c *droppingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.dropper.dropped.Load() < c.dropper.limit.Load() && c.dropper.isCommit(p[:n]) {
		c.isDoomed.Store(true)
	}
	return n, err
}

func (c *droppingConn) Write(p []byte) (int, error) {
	if c.isDoomed.Load() {
		c.dropper.dropped.Add(1)
		return 0, errors.Join(net.ErrClosed, c.Close())
	}
	return c.Conn.Write(p)
}

// forward relays each connection to a server.
func (d *replyDropper) forward(address string) {
	relay := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	for client, err := d.Accept(); err == nil; client, err = d.Accept() {
		if server, err := net.Dial("tcp", address); err == nil {
			go relay(server, client)
			go relay(client, server)
		}
	}
}

// TestLostCommitReply checks that rows are not delivered again if their commit succeeded.
func TestLostCommitReply(t *testing.T) {
	t.Parallel()
	test := func(t *testing.T, d *replyDropper, url string, drops int32) {
		u, _ := newCluster(t, 1, []string{url})
		c := counter{user: u}
		c.add(10)
		u.run("CREATE JOB copy AS FROM 'numbers.csv' FOLLOW INTO '" + url + "'")
		numbers := func() string { return sorted(u.rows("FROM '" + url + "'")) }
		await(t, sorted(c.written), numbers)
		d.limit.Store(drops)
		c.add(10)
		await(t, "true", func() string { return fmt.Sprint(d.dropped.Load() > 0) })
		c.add(10)
		await(t, sorted(c.written), numbers)
	}
	t.Run("Kafka", func(t *testing.T) {
		t.Parallel()
		// kfake reads a request's length prefix separately, so these bytes start with the request
		// type.
		d := newReplyDropper(t, func(request []byte) bool {
			return bytes.HasPrefix(request, []byte{0, byte(kmsg.EndTxn)})
		})
		broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.DefaultNumPartitions(1),
			kfake.ListenFn(func(string, string) (net.Listener, error) { return d, nil }))
		check(t, err)
		t.Cleanup(broker.Close)
		// the Kafka client itself retries for a while
		test(t, d, "kafka://"+d.Addr().String()+"/numbers", math.MaxInt32)
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		t.Parallel()
		db := services.StartPostgres(t)
		d := newReplyDropper(t, func(request []byte) bool { return bytes.HasSuffix(request, []byte("COMMIT\x00")) })
		go d.forward(db.Addr)
		test(t, d, "postgres://test@"+d.Addr().String()+"/postgres/numbers", 1)
	})
}
