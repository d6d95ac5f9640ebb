package main

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/identity"
	flightserver "github.com/rainsql/rainsql/server/flightsql"
	"github.com/rainsql/rainsql/server/mux"
	"github.com/rainsql/rainsql/server/session"
)

// One port serves both HTTP and Flight SQL over TLS, and a token's role applies to both.
func TestQueriesByFlightSQL(t *testing.T) {
	t.Chdir(t.TempDir())
	certs := makeCerts(t)
	s := startServer(t, "--certs", "certs/n1")
	addr := s.Addr()
	code, token, errs := invoke(t, "", "token", "add", "reader", "--role", "read", "--connect", addr,
		"--certs", "certs/boss")
	if code != 0 {
		t.Fatal(errs)
	}
	// Use a separate port that requires TLS, as non-loopback ports do.
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	conf := certs.ServerTLS()
	conf.ClientAuth = tls.NoClientCert
	site := &http.Server{Handler: http.NotFoundHandler(), ReadHeaderTimeout: time.Minute}
	ended := make(chan error, 1)
	port := mux.Split(l, &session.TLS{Config: conf})
	serving, stop := context.WithCancel(t.Context())
	flightEnded := make(chan error, 1)
	go func() { flightEnded <- flightserver.Serve(serving, port.GRPC, s.Access()) }()
	go func() { ended <- site.Serve(port.HTTP) }()
	defer func() {
		stop()
		if err := errors.Join(<-flightEnded, port.Close()); err != nil {
			t.Error(err)
		}
		if err := <-ended; err == nil {
			t.Error("the site has ended well")
		}
	}()

	trust, err := identity.TrustOnly(filepath.Join("certs", "n1", "ca.pem"))
	if err != nil {
		t.Fatal(err)
	}
	c, err := flightsql.NewClient(l.Addr().String(), nil, nil,
		grpc.WithTransportCredentials(credentials.NewTLS(trust.ClientTLS())))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}()
	if _, err := c.Execute(t.Context(), "SELECT 1 AS x"); status.Code(err) != codes.Unauthenticated {
		t.Errorf("without a token: %v", err)
	}
	ctx := metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer "+strings.TrimSpace(token))
	info, err := c.Execute(ctx, "SELECT 1 AS x")
	if err != nil {
		t.Fatal(err)
	}
	rows, err := c.DoGet(ctx, info.Endpoint[0].Ticket)
	if err != nil || !rows.Next() || rows.RecordBatch().NumRows() != 1 || rows.Next() || rows.Err() != nil {
		t.Errorf("%v", err)
	}
	rows.Release()
	if _, err := c.ExecuteUpdate(ctx, "SELECT 1 AS x INTO 'x.csv'"); status.Code(err) != codes.PermissionDenied {
		t.Errorf("a reader writes: %v", err)
	}
	forWeb := trust.ClientTLS()
	forWeb.NextProtos = nil
	browser := &http.Client{Transport: &http.Transport{TLSClientConfig: forWeb, DisableKeepAlives: true}}
	answer, err := browser.Get("https://" + l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if err := answer.Body.Close(); err != nil || answer.StatusCode != http.StatusNotFound {
		t.Errorf("%d, %v", answer.StatusCode, err)
	}
}
