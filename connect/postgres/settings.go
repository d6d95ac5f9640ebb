package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// settings holds the parts of a URL such as postgres://USER@HOST:PORT/DATABASE/TABLE.
type settings struct {
	url      string
	database string // the URL without the table; may contain a password
	table    string // an SQL name, or "" if the URL names only a database
	keywords map[string]string
	access   external.Access
}

// These are the supported URL parameters. The ones in localParameters refer to files or other
// hosts, so a rainsql server rejects them.
var (
	sharedParameters = []string{
		"user", "password", "sslmode", "application_name", "connect_timeout", "target_session_attrs",
	}
	localParameters = []string{"host", "port", "sslrootcert", "sslcert", "sslkey", "passfile", "service", "options"}
)

func newSettings(address string, access external.Access) (*settings, error) {
	s := &settings{url: address, access: access}
	u, err := url.Parse(address)
	if err != nil || u.Fragment != "" || strings.Trim(u.Path, "/") == "" || strings.Contains(u.Host, ",") ||
		access.IsShared && u.Hostname() == "" {
		return nil, s.errorf("write postgres://USER@HOST:PORT/DATABASE/TABLE", "is not a valid URL")
	}
	database, table, _ := strings.Cut(u.Path[1:], "/")
	password, _ := u.User.Password()
	s.keywords = map[string]string{
		"host": u.Hostname(), "port": u.Port(), "dbname": database, "user": u.User.Username(), "password": password,
	}
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return nil, s.errorf("", "has invalid parameters")
	}
	allowed := sharedParameters
	if !access.IsShared {
		allowed = slices.Concat(allowed, localParameters)
	}
	for name := range query {
		if !slices.Contains(allowed, name) {
			return nil, s.errorf(connect.Suggest(name, allowed), "URL parameter %q is not supported", name)
		}
		s.keywords[name] = query.Get(name)
	}
	maps.DeleteFunc(s.keywords, func(_, value string) bool { return value == "" })
	u.Path, u.RawPath = "/"+database, ""
	s.database, s.table = u.String(), table
	return s, nil
}

func (s *settings) errorf(hint, format string, args ...any) *connect.Error {
	return &connect.Error{File: s.url, Msg: fmt.Sprintf(format, args...), Hint: hint}
}

// connectTimeout applies unless the user sets connect_timeout.
const connectTimeout = 10 * time.Second

// config returns the connection settings. If rainsql is not running as a server, pgx fills in
// missing settings from the environment and from the files that libpq reads.
func (s *settings) config() (*pgconn.Config, error) {
	keywords := maps.Clone(s.keywords)
	if s.access.IsShared {
		s.addServerSettings(keywords)
	}
	var text strings.Builder
	for name, value := range keywords {
		fmt.Fprintf(&text, "%s='%s' ", name, strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(value))
	}
	cfg, err := pgconn.ParseConfig(text.String())
	// this error's message would include the connection settings
	if e, ok := errors.AsType[*pgconn.ParseConfigError](err); ok {
		e.ConnString = ""
		reason := strings.TrimPrefix(e.Error(), "cannot parse ``: ") //nolint:errortext // pgconn does not export it
		return nil, s.errorf("", "invalid connection settings: %s", reason)
	} else if err != nil {
		return nil, s.errorf("", "invalid connection settings")
	}
	cfg.DialFunc, cfg.ConnectTimeout = s.access.Dial, cmp.Or(cfg.ConnectTimeout, connectTimeout)
	cfg.RuntimeParams["client_encoding"] = "UTF8"
	cfg.RuntimeParams["application_name"] = cmp.Or(cfg.RuntimeParams["application_name"], "rainsql")
	cfg.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend {
		f := pgproto3.NewFrontend(r, w)
		f.SetMaxBodyLen(maxMessageBytes)
		return f
	}
	return cfg, nil
}

// maxMessageBytes limits the size of a row in PostgreSQL's text format.
const maxMessageBytes = 256 << 20

// addServerSettings takes the settings from a server's secrets file. It sets every keyword that can
// supply a credential, so that pgx uses neither the server's environment nor its home directory.
func (s *settings) addServerSettings(keywords map[string]string) {
	getenv := s.access.Getenv
	keywords["port"] = cmp.Or(keywords["port"], "5432")
	password := ""
	// Use the configured password only for the configured host. A query could otherwise send the
	// password to a host of its own.
	if keywords["host"] == getenv("PGHOST") && keywords["port"] == cmp.Or(getenv("PGPORT"), "5432") {
		password = getenv("PGPASSWORD")
	}
	keywords["password"] = cmp.Or(keywords["password"], password)
	keywords["user"] = cmp.Or(keywords["user"], getenv("PGUSER"), "rainsql")
	keywords["sslmode"] = cmp.Or(getenv("PGSSLMODE"), keywords["sslmode"], "prefer") // a query must not turn off TLS
	for _, name := range []string{"passfile", "sslrootcert", "sslcert", "sslkey", "sslpassword"} {
		keywords[name] = getenv("PG" + strings.ToUpper(name))
	}
}
