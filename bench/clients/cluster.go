package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

const (
	eventRows = 5_000_000 // one row every 500 ms, starting on 2026-01-01
	eventKeys = 1000
)

// A cluster is a set of server processes started by this benchmark.
type cluster struct {
	binary  string
	dir     string
	addrs   []string
	servers []*exec.Cmd
}

func startCluster(binary string, count int) (*cluster, error) {
	dir, err := os.MkdirTemp("", "rainsql-clients-")
	if err != nil {
		return nil, err
	}
	c := &cluster{binary: binary, dir: dir}
	for n := range count {
		port, err := freePorts(3)
		if err != nil {
			return nil, errors.Join(err, c.stop())
		}
		name := fmt.Sprint("n", n+1)
		args := []string{
			"server", "--data", filepath.Join(dir, name), "--name", name, "--listen", fmt.Sprint("127.0.0.1:", port),
			"--profile", "local", "--quiet",
		}
		if n > 0 {
			args = append(args, "--join", c.addrs[0])
		}
		cmd := exec.Command(binary, args...)
		cmd.Env = c.env()
		if err := cmd.Start(); err != nil {
			return nil, errors.Join(err, c.stop())
		}
		c.addrs, c.servers = append(c.addrs, fmt.Sprint("127.0.0.1:", port)), append(c.servers, cmd)
		time.Sleep(time.Second)
	}
	time.Sleep(3 * time.Second)
	return c, nil
}

// freePorts finds the given number of consecutive free ports and returns the first port.
func freePorts(count int) (int, error) {
	for range 100 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return 0, err
		}
		first := l.Addr().(*net.TCPAddr).Port
		free := l.Close() == nil
		for i := 1; i < count && free; i++ {
			next, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", first+i))
			free = err == nil && next.Close() == nil
		}
		if free {
			return first, nil
		}
	}
	return 0, errors.New("cannot find enough consecutive free ports")
}

func (c *cluster) env() []string { return append(os.Environ(), "RAINSQLRC=", "TMPDIR="+c.dir) }

// stop shuts down the servers and removes their directories.
func (c *cluster) stop() error {
	for _, s := range c.servers {
		_ = s.Process.Signal(os.Interrupt) // the server may have exited already
	}
	for _, s := range c.servers {
		_ = s.Wait()
	}
	return os.RemoveAll(c.dir)
}

func (c *cluster) fill() error {
	text := fmt.Sprintf("FROM range(%d) TRANSFORM timestamp '2026-01-01' + value * interval '500 milliseconds' AS "+
		"at, value * 7919 %% %d AS key, value %% 97 AS ms, 'GET /page/' || value %% 5000 AS page INTO 'events.parquet'",
		eventRows, eventKeys)
	cmd := exec.Command(c.binary, "--connect", c.addrs[0], "-c", text)
	cmd.Env = c.env()
	out, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// A session is the client process of one simulated user.
type session struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out *bufio.Reader
}

func (c *cluster) openSession(user int) (*session, error) {
	cmd := exec.Command(c.binary, "--connect", c.addrs[user%len(c.addrs)], "--format", "csv")
	cmd.Env, cmd.Stderr = append(c.env(), "GOGC=400"), os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	return &session{cmd: cmd, in: in, out: bufio.NewReader(out)}, cmd.Start()
}

func (c *cluster) openSessions(count int) (list []*session, err error) {
	for user := range count {
		s, err := c.openSession(user)
		if err != nil {
			return nil, err
		}
		list = append(list, s)
	}
	return list, nil
}

// ask sends a query and reads the result, which is a header line followed by one line per row.
func (s *session) ask(q query) error {
	if _, err := io.WriteString(s.in, q.text+"\n"); err != nil {
		return err
	}
	return readLines(s.out, 1+q.rows)
}

func (s *session) close() error { return errors.Join(s.in.Close(), s.cmd.Wait()) }

// A load is a set of sessions that keep the cluster busy in the background.
type load struct{ sessions []*session }

// startLongQueries starts queries that would run for hours if they were not stopped. It also starts
// sessions, each of which reads one row of a large result and then stalls.
func (c *cluster) startLongQueries(long, stopped int) (*load, error) {
	l := &load{}
	for i := range stopped + long {
		s, err := c.openSession(i)
		if err != nil {
			return nil, err
		}
		l.sessions = append(l.sessions, s)
		text := "FROM 'events.parquet' AS r CROSS JOIN (FROM range(100000)) AS b FILTER (r.key * 31 + b.value) % " +
			"1000003 = 7 AGGREGATE count(*) AS n;\n"
		if i < stopped {
			text = "FROM 'events.parquet';\n"
		}
		if _, err := io.WriteString(s.in, text); err != nil {
			return nil, err
		}
		if i < stopped {
			if err := readLines(s.out, 2); err != nil {
				return nil, err
			}
		}
	}
	time.Sleep(2 * time.Second)
	return l, nil
}

func (l *load) stop() error {
	for _, s := range l.sessions {
		if err := s.cmd.Process.Kill(); err != nil {
			return err
		}
		_ = s.cmd.Wait() // an error is expected after Kill
	}
	return nil
}
