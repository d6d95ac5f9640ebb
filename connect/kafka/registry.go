package kafka

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/kafka/internal/decode"
)

// decodeConfig returns the configuration for decoding the messages of a topic.
func (c *kafkaConnector) decodeConfig(s *settings, o connect.Options) (cfg decode.Config, err error) {
	cfg = decode.Config{Format: formatOf(o), Topic: s.topic, Key: o.Key}
	if o.Reading != nil {
		cfg.Latest = o.Reading.Schema
	}
	if cfg.Declared, _, err = splitDeclaredColumns(s, o.Columns); err != nil {
		return cfg, err
	}
	if cfg.Delimiter, err = delimiterOf(s, o); err != nil {
		return cfg, err
	}
	if cfg.Registry, err = c.findRegistry(s, o.Custom["registry"]); err != nil {
		return cfg, err
	}
	if cfg.Registry == nil && (cfg.Format == "avro" || cfg.Format == "protobuf") {
		return cfg, s.errorf("add registry = 'https://…', or set schema.registry.url in "+configVariable,
			"format %s requires a schema registry", cfg.Format)
	}
	return cfg, nil
}

// findRegistry returns the schema registry that is named in the query or in the client properties,
// or nil if there is none.
func (c *kafkaConnector) findRegistry(s *settings, address string) (*decode.Registry, error) {
	configured, _, _ := strings.Cut(s.properties["schema.registry.url"], ",")
	access, credentials := c.access, ""
	if address = cmp.Or(address, configured); address == "" {
		return nil, nil //nolint:nilnil // most formats need no registry
	} else if address == configured { // this registry is trusted, because the operator configured it
		access.CheckIP, credentials = nil, s.properties["basic.auth.user.info"]
	} else if access.CheckAddress != nil {
		if err := access.CheckAddress(address); err != nil {
			return nil, err
		}
	}
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, s.errorf("use a URL such as https://registry:8081", "the schema registry's URL is not valid")
	}
	if password, ok := u.User.Password(); ok {
		credentials = u.User.Username() + ":" + password
	}
	u.User = nil
	if file := s.properties["schema.registry.ssl.ca.location"]; file != "" && address == configured {
		if access.RootCAs, err = readCertificates(file); err != nil {
			return nil, s.errorf("check "+configVariable, "invalid TLS settings: %v", err)
		}
	}
	key := fmt.Sprint(u, " ", credentials, " ", address == configured)
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.registries) >= maxRegistries {
		clear(c.registries)
	}
	if c.registries[key] == nil {
		c.registries[key] = decode.NewRegistry(u.String(), credentials, &http.Client{
			Transport: external.NewTransport(access), Timeout: requestTimeout,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		})
	}
	return c.registries[key], nil
}

const maxRegistries = 16
