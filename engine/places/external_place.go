package places

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/internal/suggest"
)

// ExternalPlace is a Place for remote storage, such as S3 or HTTP.
type ExternalPlace struct {
	ctx     context.Context // cancels all reads and writes
	system  external.System
	client  external.Client
	clients *ExternalClients
	seen    *Versions            // the file versions that the query reads
	ahead   *externalPrefetcher  // opens upcoming files in the background; may be nil
	batch   *externalTransaction // collects written files; nil if writing is not allowed
	upsert  bool                 // if set, files are rewritten and keep their existing rows

	upserted *connect.Options // see SessionOpener.UpsertScan
}

func newExternalPlace(
	ctx context.Context, clients *ExternalClients, path string, seen *Versions, batch *externalTransaction,
) (ExternalPlace, error) {
	system, client, err := clients.find(path)
	if err != nil {
		return ExternalPlace{}, err
	}
	return ExternalPlace{ctx: ctx, system: system, client: client, clients: clients, seen: seen, batch: batch}, nil
}

// Resolve implements Place.
func (ExternalPlace) Resolve(path string) (string, error) { return path, nil }

// WithContext implements Place.
func (p ExternalPlace) WithContext(ctx context.Context) Place {
	p.ctx = ctx
	return p
}

// Glob implements Place.
func (p ExternalPlace) Glob(pattern string) ([]string, error) {
	if names, ok := p.seen.matchedFiles(pattern); ok {
		return names, nil
	}
	found, err := listDataFiles(p.ctx, p.client, pattern)
	if errors.Is(err, fs.ErrPermission) && connect.HasPattern(pattern) && !strings.Contains(pattern, "*") {
		// A file with a name such as report[1].csv must be readable without permission to list.
		if in, openErr := p.Open(pattern, pattern); openErr == nil {
			return p.seen.recordMatches(pattern, []string{pattern}), in.Close()
		}
	}
	if err != nil {
		return nil, err
	}
	names := make([]string, len(found))
	for i, f := range found {
		// Check each match, because brace expansion can escape the allowed prefix.
		if _, _, err := p.clients.find(f.Address); err != nil {
			return nil, err
		}
		if err := p.seen.pin(f.Address, f.Version, f.Size); err != nil {
			return nil, explainExternalError(err, f.Address)
		}
		names[i] = f.Address
	}
	return p.seen.recordMatches(pattern, names), nil
}

// Exists implements Place. It always returns false, to avoid sending a request. A file whose name
// looks like a glob is found by the Glob method instead.
func (ExternalPlace) Exists(string) bool { return false }

// MissingFileError implements Place. It suggests a similarly named file in the same directory.
func (p ExternalPlace) MissingFileError(path string) error {
	e := &connect.Error{
		Msg: fmt.Sprintf("file %q does not exist", secrets.Mask(path)), Hint: "check the URL", Err: fs.ErrNotExist,
	}
	folder := path[:strings.LastIndexByte(path, '/')+1]
	if connect.HasPattern(folder) {
		return e
	}
	found, err := p.client.List(p.ctx, folder+"*")
	if err != nil {
		return e
	}
	names := make([]string, len(found))
	for i, f := range found {
		names[i] = strings.TrimPrefix(f.Address, folder)
	}
	if near := suggest.Nearest(strings.TrimPrefix(path, folder), names); near != "" {
		e.Hint = fmt.Sprintf("did you mean '%s'?", folder+near)
	}
	return e
}

// CheckTarget implements Place.
func (p ExternalPlace) CheckTarget(path string) error {
	if p.batch == nil {
		return confinedError(path)
	}
	if !p.system.CanWrite {
		return &connect.Error{
			File: secrets.Mask(path), Msg: "cannot write files to " + p.system.Schemes[0] + "://",
			Hint: "write to a local file instead: INTO './name'",
		}
	}
	return nil
}

func confinedError(url string) error {
	return &connect.Error{
		File: secrets.Mask(url), Msg: "this query is not allowed to write outside the cluster",
		Hint: "write to a file in the file store instead",
	}
}

// CreateFolder implements Place. It does nothing, because directories are only name prefixes.
func (ExternalPlace) CreateFolder(string) error { return nil }

// Open implements formats.Place. Opening a file again returns the same version.
func (p ExternalPlace) Open(path, _ string) (scan.Input, error) {
	in, _, err := p.openLabelled(path)
	return in, err
}

func (p ExternalPlace) openLabelled(path string) (_ scan.Input, labels external.Labels, _ error) {
	if err := p.seen.checkAllowed(path); err != nil {
		return nil, labels, err
	}
	open := p.openFile
	if p.ahead != nil {
		open = p.ahead.take
	}
	f, err := open(p.ctx, path)
	if err != nil {
		return nil, labels, explainExternalError(p.seen.missingFileError(path, err), path)
	}
	explain := func(err error) error { return explainExternalError(err, path) }
	in := external.NewInput(p.ctx, f, path, p.clients.cache, explain)
	if err := p.seen.pin(path, f.Version, f.Size); err != nil {
		return nil, labels, errors.Join(explain(err), in.Close())
	}
	p.seen.setOpened(path, true)
	if from := p.seen.startOf(path); from > 0 {
		slice, ok := external.SliceFrom(in, from)
		if !ok {
			return nil, labels,
				errors.Join(explain(errors.New("the server does not support range requests")), in.Close())
		}
		in = slice
	}
	return in, f.Labels, nil
}

// openFile requests a file from the remote storage, at the version that the query reads.
func (p ExternalPlace) openFile(ctx context.Context, address string) (*external.File, error) {
	return p.client.Open(ctx, address, p.seen.versionOf(address))
}

// explainExternalError converts a read error into a user-facing error.
func explainExternalError(err error, address string) error {
	if errors.Is(err, external.ErrChanged) {
		return changedFileError(secrets.Mask(address), "replaced")
	}
	return connect.WithFile(err, secrets.Mask(address))
}

// Create implements formats.Place.
func (p ExternalPlace) Create(path, display string, mode connect.WriteMode) (formats.Target, error) {
	if p.batch == nil {
		return nil, &connect.Error{
			File: secrets.Mask(path), Msg: "servers cannot write to external storage",
			Hint: "the client runs an older version of rainsql; upgrade and restart it",
		}
	}
	if mode == connect.Append {
		return nil, appendError(display)
	}
	out, err := p.client.Create(p.ctx, path, mode)
	if err != nil {
		return nil, err
	}
	return externalTarget{Output: out, address: path, batch: p.batch, seen: p.seen, upsert: p.upsert}, nil
}
