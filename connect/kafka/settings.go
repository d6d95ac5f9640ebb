package kafka

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// configVariable is the name of the variable that lists the client properties files.
const configVariable = "RAINSQL_KAFKA_CONFIG"

// settings holds everything needed to reach a topic. The properties may contain secrets.
type settings struct {
	url        string
	broker     string // host:port
	topic      string
	properties map[string]string
	access     external.Access
}

// urlProperties are the properties that a URL may set. None of them names a host or a file.
var urlProperties = []string{
	"security.protocol", "sasl.mechanism", "compression.type", "transaction.timeout.ms", "max.request.size",
}

func isTopicName(name string) bool {
	const maxLength, letters = 249, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	return name != "" && name != "." && name != ".." && len(name) <= maxLength && strings.Trim(name, letters) == ""
}

func newSettings(address string, access external.Access) (*settings, error) {
	s := &settings{url: address, access: access}
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" || u.Fragment != "" || !isTopicName(strings.TrimPrefix(u.Path, "/")) {
		return nil, s.errorf("write kafka://HOST:PORT/TOPIC", "is not a valid topic URL")
	}
	if strings.Contains(u.Host, ",") {
		return nil, s.errorf("list the other brokers as bootstrap.servers in "+configVariable,
			"must name exactly one broker")
	}
	s.broker, s.topic = withPort(u.Host), u.Path[1:]
	if s.properties, err = findProperties(s.broker, access); err != nil {
		return nil, s.errorf("check "+configVariable, "cannot read the client properties: %v", err)
	}
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return nil, s.errorf("", "has invalid parameters")
	}
	for name := range query {
		if !slices.Contains(urlProperties, name) {
			return nil, s.errorf(connect.Suggest(name, urlProperties), "unknown URL parameter %q", name)
		}
		// a query must not override the server's properties, for example to turn off TLS
		if _, isSet := s.properties[name]; isSet && access.IsShared {
			return nil, s.errorf("remove the parameter", "%s is set by the server's configuration", name)
		}
		s.properties[name] = query.Get(name)
	}
	if password, ok := u.User.Password(); ok {
		s.properties["sasl.username"], s.properties["sasl.password"] = u.User.Username(), password
		s.properties["security.protocol"] = cmp.Or(s.properties["security.protocol"], "SASL_SSL")
	} else if u.User != nil {
		return nil, s.errorf("put the credentials in "+configVariable, "has a user name but no password")
	}
	return s, nil
}

func withPort(host string) string {
	if _, _, err := net.SplitHostPort(host); err != nil {
		host += ":9092"
	}
	return strings.ToLower(host)
}

func (s *settings) errorf(hint, format string, args ...any) *connect.Error {
	return &connect.Error{File: s.url, Msg: fmt.Sprintf(format, args...), Hint: hint}
}

// key identifies the settings that a client depends on.
func (s *settings) key() string { return fmt.Sprintf("%s %q", s.broker, s.properties) }

// findProperties returns the first properties file that applies to a broker. A file without
// bootstrap.servers normally applies to all brokers. On a rainsql server it does not, because users
// could then send the server's credentials to a host of their own.
func findProperties(broker string, access external.Access) (map[string]string, error) {
	for _, file := range filepath.SplitList(access.Getenv(configVariable)) {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		properties := parseProperties(string(text))
		brokers := bootstrapServers(properties)
		if len(brokers) == 0 && access.IsShared {
			return nil, errors.New("on a rainsql server, each Kafka properties file must set bootstrap.servers")
		}
		if len(brokers) == 0 || slices.Contains(brokers, broker) {
			return properties, nil
		}
	}
	return map[string]string{}, nil
}

func bootstrapServers(properties map[string]string) (list []string) {
	for entry := range strings.SplitSeq(properties["bootstrap.servers"], ",") {
		if _, rest, ok := strings.Cut(entry, "://"); ok {
			entry = rest
		}
		if entry = strings.TrimSpace(entry); entry != "" {
			list = append(list, withPort(entry))
		}
	}
	return list
}

// parseProperties parses the syntax that Java clients and librdkafka have in common, plus Java's
// continuation lines. It also extracts the credentials from Java's sasl.jaas.config.
func parseProperties(text string) map[string]string {
	properties := map[string]string{}
	text = strings.NewReplacer("\\\r\n", "", "\\\n", "").Replace(strings.TrimPrefix(text, "\uFEFF"))
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if at := strings.IndexAny(line, "=:"); at > 0 && line[0] != '#' && line[0] != '!' {
			properties[strings.TrimSpace(line[:at])] = strings.TrimSpace(line[at+1:])
		}
	}
	option := regexp.MustCompile(`\b(username|password)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([^\s;]+))`)
	for _, m := range option.FindAllStringSubmatch(properties["sasl.jaas.config"], -1) {
		properties["sasl."+m[1]] = strings.NewReplacer(`\\\\`, `\`, `\\`, `\`, `\"`, `"`).Replace(m[2]) + m[3] + m[4]
	}
	for librdkafka, java := range map[string]string{
		"sasl.mechanisms": "sasl.mechanism", "compression.codec": "compression.type",
		"message.max.bytes": "max.request.size", "schema.registry.basic.auth.user.info": "basic.auth.user.info",
	} {
		if value, ok := properties[librdkafka]; ok {
			properties[java] = value
		}
	}
	return properties
}

// number returns a positive integer property, or the given default.
func (s *settings) number(name string, byDefault int32) (int32, error) {
	text, ok := s.properties[name]
	if !ok {
		return byDefault, nil
	}
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || n <= 0 {
		return 0, s.errorf("", "%s must be a positive integer", name)
	}
	return int32(n), nil
}

// connectionOptions returns the options that all clients share.
func (s *settings) connectionOptions() ([]kgo.Opt, error) {
	protocol := strings.ToUpper(cmp.Or(s.properties["security.protocol"], "PLAINTEXT"))
	if protocols := []string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}; !slices.Contains(protocols, protocol) {
		return nil, s.errorf(connect.Suggest(protocol, protocols), "unknown security.protocol %q", protocol)
	}
	var conf *tls.Config
	if strings.HasSuffix(protocol, "SSL") {
		var err error
		if conf, err = s.tlsConfig(); err != nil {
			return nil, s.errorf("check "+configVariable, "invalid TLS settings: %v", err)
		}
	}
	options := []kgo.Opt{
		kgo.SeedBrokers(append([]string{s.broker}, bootstrapServers(s.properties)...)...),
		kgo.ClientID(cmp.Or(s.properties["client.id"], "rainsql")), kgo.DisableClientMetrics(),
		kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			return dial(ctx, s.access, network, address, conf)
		}),
	}
	if strings.HasPrefix(protocol, "SASL") {
		mechanism, err := s.saslMechanism()
		return append(options, kgo.SASL(mechanism)), err
	}
	return options, nil
}

func dial(ctx context.Context, access external.Access, network, address string, conf *tls.Config) (net.Conn, error) {
	conn, err := access.Dial(ctx, network, address)
	if err != nil || conf == nil {
		return conn, err
	}
	conf = conf.Clone()
	conf.ServerName, _, _ = net.SplitHostPort(address)
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	encrypted := tls.Client(conn, conf)
	if err := encrypted.HandshakeContext(ctx); err != nil {
		_ = conn.Close() // the handshake error is the relevant one
		return nil, fmt.Errorf("TLS handshake with %s: %w", address, err)
	}
	return encrypted, nil
}

func (s *settings) tlsConfig() (*tls.Config, error) {
	p, conf := s.properties, &tls.Config{RootCAs: s.access.RootCAs, MinVersion: tls.VersionTLS12}
	if file := cmp.Or(p["ssl.ca.location"], p["ssl.truststore.location"]); file != "" {
		var err error
		if conf.RootCAs, err = readCertificates(file); err != nil {
			return nil, err
		}
	}
	if file := cmp.Or(p["ssl.certificate.location"], p["ssl.keystore.location"]); file != "" {
		certificate, err := tls.LoadX509KeyPair(file, cmp.Or(p["ssl.key.location"], file))
		if err != nil {
			return nil, fmt.Errorf("the client certificate and key must be unencrypted PEM files: %w", err)
		}
		conf.Certificates = []tls.Certificate{certificate}
	}
	return conf, nil
}

func readCertificates(file string) (*x509.CertPool, error) {
	pem, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s has no PEM certificates; JKS and PKCS #12 files are not supported", file)
	}
	return pool, nil
}

func (s *settings) saslMechanism() (sasl.Mechanism, error) {
	user, password := s.properties["sasl.username"], s.properties["sasl.password"]
	mechanisms := map[string]sasl.Mechanism{
		"PLAIN":         plain.Auth{User: user, Pass: password}.AsMechanism(),
		"SCRAM-SHA-256": scram.Auth{User: user, Pass: password}.AsSha256Mechanism(),
		"SCRAM-SHA-512": scram.Auth{User: user, Pass: password}.AsSha512Mechanism(),
	}
	name := strings.ToUpper(cmp.Or(s.properties["sasl.mechanism"], "PLAIN"))
	switch {
	case mechanisms[name] == nil:
		return nil, s.errorf("use "+strings.Join(slices.Sorted(maps.Keys(mechanisms)), ", "),
			"sasl.mechanism %s is not supported", name)
	case user == "" || password == "":
		return nil, s.errorf("set sasl.username and sasl.password in "+configVariable, "SASL needs credentials")
	}
	return mechanisms[name], nil
}
