package main

import (
	"context"
	"crypto/tls"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rainsql/rainsql/server/pgwire"
	"github.com/rainsql/rainsql/server/session"
)

// TestPostgresLogin checks that a token is accepted as the password, only over TLS, and that its
// role restricts which statements can run.
func TestPostgresLogin(t *testing.T) {
	t.Chdir(t.TempDir())
	certs := makeCerts(t)
	s := startServer(t, "--certs", "certs/n1")
	addr := s.Addr()
	tokens := map[string]string{"stranger": "nobody-has-it"}
	for _, role := range []string{"read", "write"} {
		code, out, errs := invoke(t, "", "token", "add", role, "--role", role, "--connect", addr,
			"--certs", "certs/boss")
		if code != 0 {
			t.Fatal(errs)
		}
		tokens[role] = strings.TrimSpace(out)
	}
	// Use a separate port that requires TLS, as non-loopback ports do.
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	conf := certs.ServerTLS()
	conf.ClientAuth = tls.NoClientCert
	ctx, end := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- pgwire.Serve(ctx, l, s.Access(), &session.TLS{Config: conf}) }()
	defer func() {
		end()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	for _, tt := range []struct{ who, mode, query, want string }{
		{"read", "disable", "", "token authentication requires TLS"},
		{"stranger", "verify-ca", "", "password authentication failed"},
		{"write", "verify-ca", "CREATE TABLE x AS SELECT 1 AS a", ""},
		{"read", "verify-ca", "SELECT * FROM x", ""},
		{"read", "verify-ca", "CREATE TABLE y AS SELECT 1 AS a", "42501"},
	} {
		c, err := pgconn.Connect(t.Context(),
			"postgres://me:"+tokens[tt.who]+"@"+l.Addr().String()+"/db?sslrootcert=certs/ca.pem&sslmode="+tt.mode)
		if err == nil {
			_, err = c.Exec(t.Context(), tt.query).ReadAll()
			_ = c.Close(t.Context())
		}
		if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%+v: %v", tt, err)
		}
	}
}
