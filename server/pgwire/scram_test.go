package pgwire_test

import (
	"context"
	"errors"
	"net"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/server/pgwire"
	"github.com/rainsql/rainsql/server/session"
)

// scramAccess has a single token, named "reports".
type scramAccess struct {
	session.Access
	engine *engine.Engine
	keys   identity.ScramKeys
	opened []string
}

func (a *scramAccess) Identify(c session.Credentials) (session.Caller, error) {
	if c.Token == "" {
		return session.Caller{}, session.ErrLogin
	}
	a.opened = append(a.opened, c.Token)
	if c.Token != "ticket" {
		return session.Caller{}, session.ErrUnknownToken
	}
	return session.Caller{Name: "reports", Role: "read", Token: c.Token}, nil
}

func (a *scramAccess) ScramKeys(name string) (session.ScramKeys, string, bool) {
	return session.ScramKeys{
		Salt: a.keys.Salt, StoredKey: a.keys.StoredKey, ServerKey: a.keys.ServerKey,
		Iterations: identity.ScramIterations,
	}, "ticket", name == "reports"
}

// A client can authenticate with SCRAM without sending its token.
func TestScram(t *testing.T) {
	keys, err := identity.NewScramKeys("rs1_secret")
	if err != nil {
		t.Fatal(err)
	}
	access := &scramAccess{engine: engine.New(engine.Config{}), keys: keys}
	access.Access = session.Open(access.engine)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- pgwire.Serve(ctx, l, access, nil) }()
	for _, tt := range []struct {
		login string
		ok    bool
	}{{"reports:rs1_secret", true}, {"reports:rs1_other", false}, {"reports:", false}, {"others:rs1_secret", false}} {
		c, err := pgconn.Connect(t.Context(), "postgres://"+tt.login+"@"+l.Addr().String()+"/db?sslmode=disable")
		if (err == nil) != tt.ok {
			t.Errorf("%s: %v", tt.login, err)
		}
		if err == nil {
			if got := ask(t, c, "SELECT 1 AS x"); got != "x\n1\nSELECT 1" {
				t.Error(got)
			}
			_ = c.Close(t.Context())
		}
	}
	end()
	if err := errors.Join(<-ended, access.engine.Close()); err != nil {
		t.Error(err)
	}
	for _, token := range access.opened[:len(access.opened)-1] {
		if token != "ticket" { // the loop skips the last client, which could not use SCRAM
			t.Errorf("a token was sent: %s", token)
		}
	}
}
