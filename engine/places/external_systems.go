package places

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/internal/secrets"
)

// ExternalClients holds a process's clients for remote storage and creates them on demand. It is
// safe for concurrent use.
type ExternalClients struct {
	access external.Access
	cache  *external.Cache

	mu          sync.Mutex
	fileSystems map[*connector.Driver]external.Client
	connectors  map[*connector.Driver]connector.Connector
}

// NewExternalClients returns clients that can reach only the URLs allowed by the access rules. If
// access.Getenv is nil, the clients use the process's environment.
func NewExternalClients(access external.Access) *ExternalClients {
	if access.Getenv == nil {
		access.Getenv = os.Getenv
	}
	return &ExternalClients{
		access: access, cache: external.NewCacheOfSize(cmp.Or(access.CacheBytes, external.DefaultCacheBytes)),
		fileSystems: map[*connector.Driver]external.Client{}, connectors: map[*connector.Driver]connector.Connector{},
	}
}

// allowedDriver returns the driver for a URL, or an error if queries may not access the URL.
func (c *ExternalClients) allowedDriver(url string) (*connector.Driver, error) {
	d, err := registry.LookupURL(url)
	if check := c.access.CheckAddress; err == nil && check != nil {
		err = check(url)
	}
	return d, err
}

// connector returns the connector for a URL whose driver is not file-based.
func (c *ExternalClients) connector(url string) (connector.Connector, error) {
	d, err := c.allowedDriver(url)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.connectors[d] == nil {
		c.connectors[d] = d.New(c.access)
	}
	return c.connectors[d], nil
}

// CheckAllowed returns an error if queries may not access a URL. It makes no connection.
func (c *ExternalClients) CheckAllowed(url string) error {
	_, err := c.allowedDriver(url)
	return err
}

// CloseIdleConnections closes the connections that no query is using.
func (c *ExternalClients) CloseIdleConnections() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.connectors {
		if closer, ok := conn.(io.Closer); ok {
			_ = closer.Close() // the connections have no pending writes
		}
	}
}

// find returns the file system and the client for a URL.
func (c *ExternalClients) find(url string) (external.System, external.Client, error) {
	d, err := c.allowedDriver(url)
	if err == nil && d.FileSystem == nil {
		err = &connect.Error{
			File: secrets.Mask(url), Msg: "is not a file",
			Hint: "this URL can be used only after FROM or INTO in a query",
		}
	}
	if err != nil {
		return external.System{}, nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fileSystems[d] == nil {
		c.fileSystems[d] = d.FileSystem.New(c.access)
	}
	return *d.FileSystem, c.fileSystems[d], nil
}

// browse returns one page of the entries that start with the given prefix, if the storage supports
// listing.
func (c *ExternalClients) browse(ctx context.Context, prefix string) ([]external.Entry, error) {
	_, client, err := c.find(prefix)
	if b, ok := client.(external.Browser); ok {
		return b.Browse(ctx, prefix)
	}
	return nil, err
}

// Create starts writing a file outside of any query, replacing any existing file.
func (c *ExternalClients) Create(ctx context.Context, address string) (external.Output, error) {
	system, client, err := c.find(address)
	if err != nil {
		return nil, err
	}
	if !system.CanWrite {
		return nil, &connect.Error{
			File: secrets.Mask(address), Msg: "is read-only", Hint: "write to a local file or to s3://",
		}
	}
	// The new content may be derived from the existing object, so make the write conditional on
	// that object's version. If the object is unreadable, the content cannot have been derived from
	// it.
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

// WriteFile replaces a local file or a remote object atomically, outside of any query. A bare name
// is a local file.
func WriteFile(path string, write func(io.Writer) error) error {
	if connect.IsExternal(path) {
		return uploadAtomically(path, write)
	}
	f, err := local.Create(path, path, connect.Replace)
	if err != nil {
		return err
	}
	if err := write(f); err != nil {
		return errors.Join(err, f.Abort())
	}
	return f.Commit()
}

// uploadAtomically writes a remote object atomically. It does not take a context, because a stream
// that is stopped with Ctrl-C must still write the rows that it has.
func uploadAtomically(url string, write func(io.Writer) error) error {
	out, err := NewExternalClients(external.Access{}).Create(context.Background(), url)
	if err != nil {
		return err
	}
	if err = write(out); err == nil {
		err = out.Prepare()
	}
	if err == nil {
		err = out.Commit()
	}
	if errors.Is(err, external.ErrChanged) {
		err = fmt.Errorf("%s was modified concurrently and was not replaced; use INTO in the query to retry "+
			"automatically", url)
	}
	return errors.Join(err, out.Abort())
}
