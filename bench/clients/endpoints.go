package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// An asker is a simulated user that runs queries sequentially.
type asker interface{ ask(q query) error }

// An httpAsker sends queries over a persistent HTTP connection, like a dashboard.
type httpAsker struct {
	url    string
	client *http.Client
}

// endpointAddress returns the HTTP and PostgreSQL address of the server that the given user
// connects to.
func (c *cluster) endpointAddress(user int) string {
	host, port, _ := net.SplitHostPort(c.addrs[user%len(c.addrs)])
	n, _ := strconv.Atoi(port)
	return net.JoinHostPort(host, strconv.Itoa(n+2))
}

func (c *cluster) openHTTP(count int) (list []asker) {
	for user := range count {
		list = append(list, &httpAsker{
			"http://" + c.endpointAddress(user) + "/query?format=csv", &http.Client{Transport: &http.Transport{}},
		})
	}
	return list
}

func (a *httpAsker) ask(q query) error {
	answer, err := a.client.Post(a.url, "text/plain", strings.NewReader(q.text))
	if err != nil {
		return err
	}
	rows := readLines(bufio.NewReader(answer.Body), 1+q.rows)
	_, rest := io.Copy(io.Discard, answer.Body)
	return errors.Join(rows, rest, answer.Body.Close())
}

// A postgresAsker sends queries over the PostgreSQL protocol.
type postgresAsker struct{ conn *pgconn.PgConn }

func (c *cluster) openPostgres(count int) (list []asker, err error) {
	for user := range count {
		conn, err := pgconn.Connect(context.Background(),
			"postgres://me@"+c.endpointAddress(user)+"/rainsql?sslmode=disable")
		if err != nil {
			return nil, err
		}
		list = append(list, &postgresAsker{conn})
	}
	return list, nil
}

func (a *postgresAsker) ask(q query) error {
	results, err := a.conn.Exec(context.Background(), q.text).ReadAll()
	if err == nil && len(results[0].Rows) != q.rows {
		err = fmt.Errorf("got %d rows, want %d", len(results[0].Rows), q.rows)
	}
	return err
}

func askers(sessions []*session) (list []asker) {
	for _, s := range sessions {
		list = append(list, s)
	}
	return list
}
