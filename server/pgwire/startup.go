package pgwire

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/planner/setting"
	"github.com/rainsql/rainsql/server/session"
)

// Request codes that a client can send in place of a protocol version.
const (
	cancelRequest = 80877102
	tlsRequest    = 80877103
	gssRequest    = 80877104
)

// startUp negotiates TLS and the protocol version, authenticates the client and applies its
// settings. The boolean result is false if no session was started, as happens for a cancel request.
func (c *client) startUp() (ready bool, err error) {
	late := time.AfterFunc(maxLoginTime, func() { _ = c.Close() })
	defer late.Stop()
	for {
		code, body, err := c.receiveStartup()
		if err != nil {
			return false, err
		}
		switch {
		case code == cancelRequest:
			var m pgproto3.CancelRequest
			if err := m.Decode(body); err == nil {
				c.server.cancel(m.ProcessID, m.SecretKey)
			}
			return false, nil
		case code == gssRequest, code == tlsRequest && (c.server.tls == nil || c.isSecure()):
			if _, err := c.Write([]byte{'N'}); err != nil {
				return false, err
			}
		case code == tlsRequest:
			if err := c.secure(); err != nil {
				return false, err
			}
		case code>>16 != 3:
			return false, newError(featureNotSupported, "", "unsupported frontend protocol %d.%d: server supports 3.0",
				code>>16, code&0xffff)
		default:
			return true, c.greet(code, body)
		}
	}
}

// secure starts TLS. It fails if the client has already sent more bytes, since that plaintext would
// be mistaken for encrypted data.
func (c *client) secure() error {
	if c.in.Buffered() > 0 {
		return newError(protocolViolation, "", "received unencrypted data after SSL request")
	}
	if _, err := c.Write([]byte{'S'}); err != nil {
		return err
	}
	secure := tls.Server(c.Conn, c.server.tls)
	if err := secure.HandshakeContext(c.ctx); err != nil {
		return &lostError{err}
	}
	c.Conn = secure
	c.in.Reset(secure)
	return nil
}

func (c *client) isSecure() bool {
	_, ok := c.Conn.(*tls.Conn)
	return ok
}

// greet authenticates the client and sends the server's settings.
func (c *client) greet(version uint32, body []byte) error {
	copy(body, []byte{0, 3, 0, 0}) // later minor versions use the same format
	var hello pgproto3.StartupMessage
	if err := hello.Decode(body); err != nil {
		return newError(protocolViolation, "", "invalid startup packet: %v", err)
	}
	unknown := slices.Sorted(maps.Keys(hello.Parameters))
	unknown = slices.DeleteFunc(unknown, func(name string) bool { return !strings.HasPrefix(name, "_pq_.") })
	if version&0xffff > 0 || len(unknown) > 0 {
		c.send(&pgproto3.NegotiateProtocolVersion{UnrecognizedOptions: unknown})
	}
	if err := c.login(hello.Parameters["user"]); err != nil {
		return err
	}
	if !c.server.add(c) {
		return newError(tooManyConnections, "close unused connections",
			"too many connections (the limit is %d)", maxClients)
	}
	c.send(&pgproto3.AuthenticationOk{})
	c.settings = settings{}
	if err := c.applyStartup(hello.Parameters); err != nil {
		return err
	}
	for _, name := range reported {
		c.report(strings.ToLower(name))
	}
	c.send(&pgproto3.BackendKeyData{ProcessID: c.id, SecretKey: c.key})
	c.send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	return c.flush()
}

// login authenticates the client. It requests a password only if the connection alone does not
// identify the client.
func (c *client) login(user string) error {
	credentials := session.Credentials{RemoteAddr: c.RemoteAddr().String(), LocalAddr: c.LocalAddr()}
	ctx, err := session.Authenticate(c.ctx, c.server.access, credentials)
	if errors.Is(err, session.ErrLogin) {
		if c.server.needsTLS && !c.isSecure() {
			return newError(invalidAuthorization,
				"connect with sslmode=require or, preferably, sslmode=verify-full and the cluster's ca.pem",
				"token authentication requires TLS")
		}
		if credentials.Token, err = c.askPassword(user); err != nil {
			return err
		}
		ctx, err = session.Authenticate(c.ctx, c.server.access, credentials)
	}
	switch {
	case errors.Is(err, session.ErrRemote):
		return newError(invalidAuthorization,
			"create certificates so that remote clients can log in; see rainsql cert --help", "%v", err)
	case errors.Is(err, session.ErrLogin), errors.Is(err, session.ErrDenied):
		return newError(invalidPassword, passwordHint, "password authentication failed: %v", err)
	case err != nil:
		return explain(err, nil)
	}
	c.ctx = ctx
	c.recheck = func() error {
		if err := c.server.access.Recheck(session.CallerOf(ctx)); err != nil {
			return newError(invalidAuthorization, "", "terminating connection: %v", err)
		}
		return nil
	}
	c.message = c.budget.Reserve("request")
	return nil
}

// askPassword returns the client's token. It uses SCRAM if user is the name of a token that has
// SCRAM keys, and requests a cleartext password otherwise.
func (c *client) askPassword(user string) (string, error) {
	if access, ok := c.server.access.(session.ScramAccess); ok {
		if keys, token, ok := access.ScramKeys(user); ok {
			return token, c.checkByScram(keys)
		}
	}
	c.send(&pgproto3.AuthenticationCleartextPassword{})
	if err := c.flush(); err != nil {
		return "", err
	}
	m, err := c.receive(maxPasswordBytes)
	if err != nil {
		return "", err
	}
	answer, ok := m.(*pgproto3.PasswordMessage)
	if !ok {
		return "", newError(protocolViolation, "", "expected a password, got %T", m)
	}
	return answer.Password, nil
}

// postgresDatabase is the name of the database that selects the PostgreSQL dialect. All database
// names refer to the same tables.
const postgresDatabase = "rainsql_pg"

// applyStartup applies the settings in the startup message. An invalid setting causes only a
// warning, since many clients send settings that the user cannot change.
func (c *client) applyStartup(wanted map[string]string) error {
	all := map[string]string{"session_authorization": wanted["user"]}
	c.database = cmp.Or(wanted["database"], wanted["user"])
	if c.database == postgresDatabase {
		all["dialect"] = setting.PostgresDialect
	}
	for name, value := range readOptions(wanted["options"]) {
		all[name] = value
	}
	for name, value := range wanted {
		if name = strings.ToLower(name); name != "user" && name != "database" && name != "options" &&
			name != "replication" && !strings.HasPrefix(name, "_pq_.") {
			all[name] = strings.Trim(value, "'")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if err := c.change(name, all[name], false); err != nil {
			c.warn(invalidParameterValue, fmt.Sprintf("ignoring %s = %s: %v", name, all[name], err))
		}
	}
	c.initial = maps.Clone(c.settings)
	for _, s := range setting.All() {
		c.initial[s.Name] = c.state.Setting(s.Name)
	}
	return nil
}

// readOptions parses settings in PostgreSQL's command-line syntax: -c name=value or --name=value. A
// backslash escapes a space.
func readOptions(text string) map[string]string {
	var list []string
	var word strings.Builder
	for i := 0; i <= len(text); i++ {
		switch {
		case i == len(text) || text[i] == ' ':
			if word.Len() > 0 {
				list = append(list, word.String())
				word.Reset()
			}
		case text[i] == '\\' && i+1 < len(text):
			i++
			word.WriteByte(text[i])
		default:
			word.WriteByte(text[i])
		}
	}
	found := map[string]string{}
	for _, w := range list {
		w = strings.TrimPrefix(strings.TrimPrefix(w, "--"), "-c")
		if name, value, ok := strings.Cut(w, "="); ok {
			found[strings.ToLower(strings.ReplaceAll(name, "-", "_"))] = value
		}
	}
	return found
}
