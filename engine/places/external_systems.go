package places

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/s3"
	"github.com/rainsql/rainsql/connect/web"
	"github.com/rainsql/rainsql/internal/secrets"
)

// externalSystems are the systems outside of this machine and its cluster that queries can name.
var externalSystems = []external.System{web.System, s3.System}

// schemes lists how addresses of such systems begin.
func schemes() []string {
	var list []string
	for _, s := range externalSystems {
		list = append(list, s.Schemes...)
	}
	return list
}

// ExternalClients are the clients of a process, each made when it is needed. Safe for concurrent use.
type ExternalClients struct {
	access external.Access
	cache  *external.Cache

	mu   sync.Mutex
	made []external.Client // as externalSystems has their systems
}

// NewExternalClients returns the clients that reach what access allows; without Getenv they take the process's environment.
func NewExternalClients(access external.Access) *ExternalClients {
	if access.Getenv == nil {
		access.Getenv = os.Getenv
	}
	return &ExternalClients{access: access, cache: external.NewCacheOfSize(cmp.Or(access.CacheBytes, external.DefaultCacheBytes)), made: make([]external.Client, len(externalSystems))}
}

// find returns the system of an address, and the client for it.
func (c *ExternalClients) find(address string) (external.System, external.Client, error) {
	scheme, _, _ := strings.Cut(address, "://")
	scheme = strings.ToLower(scheme)
	i := slices.IndexFunc(externalSystems, func(s external.System) bool { return slices.Contains(s.Schemes, scheme) })
	if i < 0 {
		return external.System{}, nil, &connect.Error{File: secrets.Mask(address), Msg: scheme + ":// is not a kind of address that is known", Hint: connect.Suggest(scheme, schemes())}
	}
	if check := c.access.CheckAddress; check != nil {
		if err := check(address); err != nil {
			return external.System{}, nil, err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.made[i] == nil {
		c.made[i] = externalSystems[i].New(c.access)
	}
	return externalSystems[i], c.made[i], nil
}

// browse returns one page of the entries that start with a prefix, if the system has listings.
func (c *ExternalClients) browse(ctx context.Context, prefix string) ([]external.Entry, error) {
	_, client, err := c.find(prefix)
	if b, ok := client.(external.Browser); ok {
		return b.Browse(ctx, prefix)
	}
	return nil, err
}

// Create starts to write a file outside of any query. It replaces an existing file.
func (c *ExternalClients) Create(ctx context.Context, address string) (external.Output, error) {
	system, client, err := c.find(address)
	if err != nil {
		return nil, err
	}
	if !system.CanWrite {
		return nil, &connect.Error{File: secrets.Mask(address), Msg: "is read-only", Hint: "write to a local file or to s3://"}
	}
	// The content may be computed from the object itself. If the object cannot be read, it was not.
	old, openErr := client.Open(ctx, address, "")
	if openErr == nil && old.Rest != nil {
		openErr = old.Rest.Close()
	}
	if openErr != nil && !errors.Is(openErr, fs.ErrNotExist) && !errors.Is(openErr, fs.ErrPermission) {
		return nil, openErr
	}
	out, err := client.Create(ctx, address, connect.Replace)
	if err == nil && openErr == nil && old.Version != "" {
		out.Require(external.Precondition{Version: old.Version})
	}
	return out, err
}
