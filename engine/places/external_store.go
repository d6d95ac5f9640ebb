package places

import (
	"context"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/internal/secrets"
)

// ListExternal returns the remote files whose URLs match a glob.
func (s *Store) ListExternal(ctx context.Context, pattern string) ([]external.FileInfo, error) {
	_, client, err := s.clients.find(pattern)
	if err != nil {
		return nil, err
	}
	return listDataFiles(ctx, client, pattern)
}

// CheckFollow returns an error if the storage at the given URL cannot list files, which FOLLOW
// requires.
func (s *Store) CheckFollow(address string) error {
	system, _, err := s.clients.find(address)
	if err == nil && !system.CanList {
		err = &connect.Error{
			File: secrets.Mask(address), Msg: "FOLLOW is not supported because the server cannot list files",
			Hint: "read it without FOLLOW",
		}
	}
	return err
}

// OpenExternal returns a function that opens the given remote files at their listed versions.
// Opening one file prefetches the next ones. The caller must call the returned cleanup function.
func (s *Store) OpenExternal(
	ctx context.Context, files []external.FileInfo,
) (open func(address string) (scan.Input, error), end func() error, err error) {
	if len(files) == 0 {
		return nil, func() error { return nil }, nil
	}
	seen, names := NewVersions(), make([]string, len(files))
	for i, f := range files {
		names[i] = f.Address
		seen.files[f.Address] = connector.InputFile{Name: f.Address, Version: f.Version, Size: f.Size}
	}
	p, err := newExternalPlace(ctx, s.clients, names[0], seen, nil)
	if err != nil {
		return nil, nil, err
	}
	p.ahead = newExternalPrefetcher(ctx, names, p.openFile)
	return func(address string) (scan.Input, error) { return p.Open(address, address) }, p.ahead.close, nil
}

// BrowseExternal returns the completions for the last component of a URL. It returns no entries if
// the storage cannot be listed.
func (s *Store) BrowseExternal(ctx context.Context, typed string) ([]external.Entry, error) {
	return s.clients.browse(ctx, typed)
}
