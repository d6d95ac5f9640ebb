package task

import (
	"context"
	"encoding/json"

	"github.com/rainsql/rainsql/connect"
)

// A sharedOpener opens each Parquet file once for all scans in a graph. A table that the plan reads
// in several places is therefore consistent, even if the file is replaced in the meantime. It is
// not safe for concurrent use.
type sharedOpener struct {
	Opener
	open map[string]*sharedSource
}

// A sharedSource is a reference-counted source that several scans read.
type sharedSource struct {
	connect.Source
	users int
}

// OpenSource implements Opener.
func (o *sharedOpener) OpenSource(ctx context.Context, path string, options connect.Options) (connect.Source, error) {
	if options.Format != "parquet" || connect.HasPattern(path) {
		return o.Opener.OpenSource(ctx, path, options)
	}
	as, err := json.Marshal(options)
	if err != nil {
		return nil, err
	}
	key := path + "\x00" + string(as)
	if s := o.open[key]; s != nil {
		s.users++
		return s, nil
	}
	src, err := o.Opener.OpenSource(ctx, path, options)
	if err != nil {
		return nil, err
	}
	s := &sharedSource{Source: src, users: 1}
	o.open[key] = s
	return s, nil
}

// Close implements connect.Source.
func (s *sharedSource) Close() error {
	if s.users--; s.users > 0 {
		return nil
	}
	return s.Source.Close()
}
