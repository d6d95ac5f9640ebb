package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	flightproto "github.com/apache/arrow-go/v18/arrow/flight/gen/flight"
	"github.com/jackc/pgx/v5/pgconn"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/server/commands"
)

// These are the minimum roles used in the access rules. The constant named nobody marks actions
// that only servers may perform.
const (
	anyone        = identity.None
	reader        = identity.Read
	writer        = identity.Write
	administrator = identity.Admin
	nobody        = identity.Node
)

// An accessRule describes one action on one endpoint. The function in the field named try performs
// the action, returns the response, and reports whether permission was denied. An allowed action
// may still fail for other reasons, such as an unknown name.
type accessRule struct {
	endpoint, action string
	least            identity.Role
	try              func(token string) (refused bool, response string)
}

// statementRules lists statements to try through every query protocol.
var statementRules = []struct {
	text  string
	least identity.Role
}{
	{"SELECT * FROM visits", reader},
	{"DESCRIBE visits", reader},
	{"SHOW JOBS", reader},
	{"CREATE OR REPLACE TABLE copied AS SELECT 1 AS a", writer},
	{"INSERT INTO visits SELECT 2 AS a", writer},
	{"DROP TABLE doomed", writer},
	{"CREATE OR REPLACE VIEW recent AS SELECT * FROM visits", writer},
	{"CREATE OR REPLACE JOB feed AS FROM 'visits.csv' FOLLOW INTO 'fed.csv'", writer},
	{"PAUSE JOB feed", writer},
	{"SELECT 1 AS a INTO 'system/logs/forged.csv'", administrator},
	{"SELECT 'system' AS folder, 1 AS a INTO '{folder}/forged.csv'", administrator},
	{"FROM range(1) TRANSFORM USING EXEC 'cat'", administrator},
	{"CREATE OR REPLACE JOB runs AS FROM 'visits.csv' FOLLOW TRANSFORM USING EXEC 'cat' INTO 'ran.csv'", administrator},
	{"CREATE OR REPLACE JOB forges AS FROM 'visits.csv' FOLLOW INTO 'system/forged.csv'", administrator},
}

// TestRoles tries every action on every endpoint with every kind of token. It fails if any endpoint
// has no access rule in this file.
func TestRoles(t *testing.T) {
	t.Chdir(t.TempDir())
	makeCerts(t)
	s := startServer(t, "--certs", "certs/n1", "--allow-exec")
	unknown, _ := identity.NewToken()
	callers := []struct {
		name, token string
		role        identity.Role
	}{
		{"no token", "", identity.None},
		{"a malformed token", "password", identity.None},
		{"an unknown token", unknown, identity.None},
		{"a revoked token", s.admin("token", "add", "gone", "--role", "admin"), identity.None},
		{"read", s.admin("token", "add", "r", "--role", "read"), identity.Read},
		{"write", s.admin("token", "add", "w", "--role", "write"), identity.Write},
		{"admin", s.admin("token", "add", "a", "--role", "admin"), identity.Admin},
	}
	// Use the token before revoking it, so that it is in the server's caches.
	revoked, adminToken := callers[3].token, callers[6].token
	const setUp = "SELECT 1 AS a INTO 'visits.csv'; CREATE JOB feed AS FROM 'visits.csv' FOLLOW INTO 'fed.csv'"
	if status, response := s.query(revoked, setUp); status != http.StatusOK {
		t.Fatal(response)
	}
	s.admin("token", "rm", "gone")

	flightRules, flightEndpoints := flightAccessRules(t, s, adminToken)
	rules := slices.Concat(httpAccessRules(s), postgresAccessRules(t, s), flightRules, clusterAccessRules(t, s))
	endpoints := slices.Concat(s.HTTPRoutes(), s.GRPCMethods(), flightEndpoints)
	for command := range maps.Keys(commands.ByPath()) {
		endpoints = append(endpoints, "/cluster/"+command)
	}
	for _, endpoint := range endpoints {
		if !slices.ContainsFunc(rules, func(r accessRule) bool { return r.endpoint == endpoint }) {
			t.Errorf("the endpoint %s has no rule", endpoint)
		}
	}
	for _, rule := range rules {
		for _, caller := range callers {
			if strings.Contains(rule.action, "doomed") {
				s.request(t.Context(), adminToken, http.MethodPut, "/files/doomed.csv?mode=replace", "a\n1\n")
				s.request(t.Context(), adminToken, http.MethodPut, "/files/system/doomed.csv?mode=replace", "a\n1\n")
			}
			if refused, response := rule.try(caller.token); refused == caller.role.Allows(rule.least) {
				t.Errorf("%s: %s: with %s, refused is %t: %.300s",
					rule.endpoint, rule.action, caller.name, refused, response)
			}
		}
	}
}

func httpAccessRules(s *testServer) (rules []accessRule) {
	add := func(endpoint string, least identity.Role, method, path, body string) {
		rules = append(rules, accessRule{
			endpoint, method + " " + path + " " + body, least, func(token string) (bool, string) {
				status, response := s.request(s.t.Context(), token, method, path, body)
				isRefused := status == http.StatusUnauthorized || status == http.StatusForbidden
				return isRefused, fmt.Sprint(status, " ", response)
			},
		})
	}
	add("GET /healthz", anyone, "GET", "/healthz", "")
	add("GET /readyz", anyone, "GET", "/readyz", "")
	add("GET /{$}", anyone, "GET", "/", "")
	add("GET /assets/", anyone, "GET", "/assets/none.js", "")
	add("GET /metrics", reader, "GET", "/metrics", "")
	add("GET /debug/pprof/", administrator, "GET", "/debug/pprof/goroutine", "")
	add("GET /debug/pprof/profile", administrator, "GET", "/debug/pprof/profile?seconds=1", "")
	add("GET /debug/pprof/trace", administrator, "GET", "/debug/pprof/trace?seconds=0.01", "")
	add("GET /session", reader, "GET", "/session", "")
	add("/query", reader, "GET", "/query?q=SELECT+1", "")
	for _, st := range statementRules {
		add("/query", st.least, "POST", "/query", st.text)
	}
	add("/query/{id}", reader, "GET", "/query/none", "")
	add("/query/{id}", reader, "DELETE", "/query/none", "")
	add("POST /complete", reader, "POST", "/complete?cursor=5", "FROM ")
	add("POST /describe", reader, "POST", "/describe", "SELECT 1")
	add("POST /format", reader, "POST", "/format", "select 1")
	add("GET /files/{name...}", reader, "GET", "/files/visits.csv", "")
	add("PUT /files/{name...}", writer, "PUT", "/files/put.csv?mode=replace", "a")
	add("PUT /files/{name...}", administrator, "PUT", "/files/system/jobs/1/frontier?mode=replace", "a")
	add("PUT /files/{name...}", administrator, "PUT", "/files/system/streams/other?mode=replace", "a")
	add("DELETE /files/{name...}", writer, "DELETE", "/files/doomed.csv", "")
	add("DELETE /files/{name...}", administrator, "DELETE", "/files/system/doomed.csv", "")
	add("/cluster/{command...}", reader, "GET", "/cluster/none", "")
	for _, c := range []struct {
		least        identity.Role
		method, path string
	}{
		{reader, "GET", "status"}, {reader, "GET", "nodes"}, {reader, "GET", "ring"}, {reader, "GET", "suspects"},
		{reader, "GET", "jobs"}, {reader, "GET", "job/show?arg=feed"}, {reader, "GET", "tasks"},
		{reader, "GET", "grep?arg=started"}, {reader, "GET", "logs"}, {reader, "GET", "settings"},
		{writer, "POST", "job/cancel?arg=999999"}, {writer, "POST", "job/pause?arg=feed"},
		{writer, "POST", "job/resume?arg=feed"}, {writer, "POST", "job/drop?arg=feed"},
		{administrator, "POST", "set?arg=user_slots&arg=7"}, {administrator, "POST", "settings?arg=user_slots&arg=8"},
		{administrator, "POST", "task/kill?arg=999999.0.0"}, {administrator, "POST", "lead?arg=n1"},
		{administrator, "POST", "cordon?arg=n1"}, {administrator, "POST", "drain?arg=n1"},
		{administrator, "POST", "uncordon?arg=n1"},
		{administrator, "POST", "leave?arg=n1"}, // the last server cannot be cordoned or removed
	} {
		command, _, _ := strings.Cut(c.path, "?")
		add("/cluster/"+command, c.least, c.method, "/cluster/"+c.path, "")
	}
	return rules
}

func postgresAccessRules(t *testing.T, s *testServer) (rules []accessRule) {
	add := func(endpoint, action string, least identity.Role, do func(*pgconn.PgConn) error) {
		rules = append(rules, accessRule{"PostgreSQL " + endpoint, action, least, func(token string) (bool, string) {
			c, err := pgconn.Connect(t.Context(),
				"postgres://me:"+token+"@"+s.HTTP()+"/db?sslmode=verify-ca&sslrootcert=certs/ca.pem")
			if err == nil {
				err = errors.Join(do(c), c.Close(t.Context()))
			}
			e, ok := errors.AsType[*pgconn.PgError](err)
			return ok && (e.Code == "28P01" || e.Code == "42501"), fmt.Sprint(err)
		}})
	}
	add("login", "", reader, func(*pgconn.PgConn) error { return nil })
	for _, st := range statementRules {
		add("Query", st.text, st.least, func(c *pgconn.PgConn) error {
			_, err := c.Exec(t.Context(), st.text).ReadAll()
			return err
		})
		add("Execute", st.text, st.least, func(c *pgconn.PgConn) error {
			return c.ExecParams(t.Context(), st.text, nil, nil, nil, nil).Read().Err
		})
	}
	add("CopyOut", "", reader, func(c *pgconn.PgConn) error {
		_, err := c.CopyTo(t.Context(), io.Discard, "COPY visits TO STDOUT")
		return err
	})
	add("CopyIn", "", writer, func(c *pgconn.PgConn) error {
		_, err := c.CopyFrom(t.Context(), strings.NewReader("3\n"), "COPY visits FROM STDIN")
		return err
	})
	return rules
}

// dialTLS returns a TLS connection that has no client certificate.
func dialTLS(t *testing.T, addr string) *grpc.ClientConn {
	t.Helper()
	trust, err := identity.TrustOnly("certs/ca.pem")
	if err != nil {
		t.Fatal(err)
	}
	conn, err := grpc.NewClient(addr, grpc.WithTransportCredentials(credentials.NewTLS(trust.ClientTLS())))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func withToken(ctx context.Context, token string) context.Context {
	if token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token)
}

func grpcRule(t *testing.T, endpoint, action string, least identity.Role, call func(context.Context) error) accessRule {
	return accessRule{endpoint, action, least, func(token string) (bool, string) {
		ctx, cancel := context.WithTimeout(withToken(t.Context(), token), time.Minute)
		defer cancel()
		err := call(ctx)
		code := status.Code(err)
		return code == codes.Unauthenticated || code == codes.PermissionDenied, fmt.Sprint(err)
	}}
}

// callEmpty calls the given gRPC method with one empty message, and returns the status of the first
// response.
func callEmpty(ctx context.Context, conn *grpc.ClientConn, method string) error {
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
	if err != nil {
		return err
	}
	_, _ = stream.SendMsg(&emptypb.Empty{}), stream.CloseSend() // RecvMsg reports the underlying error
	return stream.RecvMsg(&emptypb.Empty{})
}

// flightAccessRules returns the access rules for Flight SQL, and the endpoints that those rules
// must cover. The endpoints are the Arrow Flight methods and the actions that the server lists.
func flightAccessRules(t *testing.T, s *testServer, adminToken string) (rules []accessRule, endpoints []string) {
	conn := dialTLS(t, s.HTTP())
	c := &flightsql.Client{Client: flight.NewClientFromConn(conn, nil)}
	const service = "/arrow.flight.protocol.FlightService/"
	for _, m := range flightproto.FlightService_ServiceDesc.Methods {
		endpoints = append(endpoints, service+m.MethodName)
	}
	for _, m := range flightproto.FlightService_ServiceDesc.Streams {
		endpoints = append(endpoints, service+m.StreamName)
	}
	actions, err := c.Client.ListActions(withToken(t.Context(), adminToken), &flight.Empty{})
	for err == nil {
		var action *flight.ActionType
		if action, err = actions.Recv(); err == nil {
			endpoints = append(endpoints, "Flight action "+action.Type)
		}
	}
	if !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}

	for method := range strings.FieldsSeq("Handshake ListFlights GetFlightInfo PollFlightInfo GetSchema DoGet DoPut DoExchange DoAction ListActions") {
		rules = append(rules, grpcRule(t, service+method, "", reader, func(ctx context.Context) error {
			return callEmpty(ctx, conn, service+method)
		}))
	}
	for action := range strings.FieldsSeq(`CreatePreparedStatement ClosePreparedStatement BeginTransaction EndTransaction
		CancelFlightInfo CancelQuery SetSessionOptions GetSessionOptions CloseSession`) {
		rules = append(rules, grpcRule(t, "Flight action "+action, "", reader, func(ctx context.Context) error {
			results, err := c.Client.DoAction(ctx, &flight.Action{Type: action})
			if err == nil {
				_, err = results.Recv()
			}
			return err
		}))
	}
	for _, st := range statementRules {
		rules = append(rules, grpcRule(t, service+"GetFlightInfo", st.text, st.least, func(ctx context.Context) error {
			info, err := c.Execute(ctx, st.text)
			if err != nil {
				return err
			}
			rows, err := c.DoGet(ctx, info.Endpoint[0].Ticket)
			if err != nil {
				return err
			}
			defer rows.Release()
			for rows.Next() {
			}
			return rows.Err()
		}))
		if st.least >= writer && !strings.HasPrefix(st.text, "FROM") { // an update returns no rows
			rules = append(rules, grpcRule(t, service+"DoPut", st.text, st.least, func(ctx context.Context) error {
				_, err := c.ExecuteUpdate(ctx, st.text)
				if errors.Is(err, io.EOF) {
					// The server rejected the call before the send, and Arrow's client drops the
					// status. Repeat the call without messages to get the status.
					err = emptyPut(ctx, c)
				}
				return err
			}))
		}
	}
	return rules, endpoints
}

// emptyPut makes a DoPut call without sending any messages, and returns the call's status.
func emptyPut(ctx context.Context, c *flightsql.Client) error {
	stream, err := c.Client.DoPut(ctx)
	if err != nil {
		return err
	}
	_ = stream.CloseSend() // Recv reports the error
	_, err = stream.Recv()
	return err
}

func clusterAccessRules(t *testing.T, s *testServer) (rules []accessRule) {
	conn := dialTLS(t, s.Addr())
	for least, methods := range map[identity.Role]string{
		reader: `Coordinator/Propose Coordinator/Read Node/Status Jobs/Run Jobs/Show Jobs/Tasks Streams/List Logs/Grep Logs/Own Logs/Metrics
			Files/Open Files/Pin Files/OpenMany Files/Whole Files/Read Files/Names Files/Locate Files/Usage Files/Held`,
		writer:        "Files/Stage Files/Ensure Files/Append Files/Merge Files/Check Jobs/Cancel Streams/Create Streams/Control",
		administrator: "Coordinator/Lead Files/StageLocal Jobs/Kill",
		nobody: `Coordinator/Join Coordinator/CopyState Node/Meet Links/Carry
			Blocks/Put Blocks/PutSmall Blocks/Get Blocks/Fetch Blocks/Have Blocks/MayFree Blocks/Usage Blocks/List Blocks/Check
			Workers/Run Workers/RunUnlogged Workers/Jobs Workers/SlotUse Workers/Take Workers/Count Workers/Left Workers/Tasks Workers/Kill`,
	} {
		for method := range strings.FieldsSeq(methods) {
			method = "/rainsql.cluster.v1." + method
			rules = append(rules,
				grpcRule(t, method, "", least, func(ctx context.Context) error { return callEmpty(ctx, conn, method) }))
		}
	}
	// When the required role depends on the request, use the command line to send real requests.
	command := func(least identity.Role, args ...string) {
		rules = append(rules, accessRule{
			"rainsql " + args[0], strings.Join(args, " "), least, func(token string) (bool, string) {
				_, _, errs := invoke(t, "a\n1\n",
					append(args, "--connect", s.Addr(), "--certs", "certs/ca.pem", "--token", token)...)
				return strings.Contains(errs, "not allowed") || strings.Contains(errs, "invalid token"), errs
			},
		})
	}
	for _, st := range statementRules {
		command(st.least, "-c", st.text)
	}
	command(reader, "fs", "ls")
	command(writer, "fs", "append", "-", "appended.csv")
	command(writer, "fs", "mv", "doomed.csv", "moved.csv")
	command(administrator, "fs", "append", "-", "system/doomed.csv")
	command(administrator, "fs", "merge", "system/doomed.csv")
	command(administrator, "fs", "mv", "doomed.csv", "system/moved.csv")
	command(administrator, "fs", "mv", "system/doomed.csv", "stolen.csv")
	command(administrator, "fs", "rm", "system/doomed.csv")
	command(administrator, "token", "ls")
	command(administrator, "token", "add", "another", "--role", "admin")
	command(administrator, "token", "rm", "another")
	return rules
}
