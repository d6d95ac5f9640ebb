package s3

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// List implements external.Client. If an object's key is literally equal to the glob, only that
// object is returned.
func (c *client) List(ctx context.Context, pattern string) ([]external.FileInfo, error) {
	bucket, glob, err := split(pattern)
	if err != nil {
		return nil, err
	}
	if err := c.prepare(); err != nil {
		return nil, err
	}
	prefix := glob
	if i := strings.IndexAny(glob, `*?[{\`); i >= 0 {
		prefix = glob[:i]
	}
	delimiter := "/" // a single-level glob does not need keys in subdirectories
	if strings.Contains(glob[len(prefix):], "/") || strings.Contains(glob, "**") {
		delimiter = ""
	}
	valid := doublestar.ValidatePattern(glob)
	var matches, exact []external.FileInfo
	err = c.listAll(ctx, bucket, prefix, delimiter, func(o listedObject) {
		f := external.FileInfo{
			Address: "s3://" + bucket + "/" + o.Key, Size: o.Size, Version: bareTag(o.ETag), Modified: o.LastModified,
		}
		switch {
		case strings.HasSuffix(o.Key, "/"):
		case o.Key == glob:
			exact = append(exact, f)
		case valid && doublestar.MatchUnvalidated(glob, o.Key):
			matches = append(matches, f)
		}
	})
	switch {
	case err != nil:
		return nil, c.explain(err, pattern)
	case exact != nil:
		return exact, nil
	case !valid:
		return nil, &connect.Error{
			File: pattern, Msg: "is not a valid glob",
			Hint: "check for unclosed brackets; *, ?, [a-z], {a,b} and ** are special",
		}
	}
	return matches, nil
}

type listedObject struct {
	Key, ETag    string
	Size         int64
	LastModified time.Time
}

// A page is one response to a list request.
type page struct {
	IsTruncated           bool
	NextContinuationToken string
	EncodingType          string
	CommonPrefixes        []struct{ Prefix string }
	Contents              []listedObject
}

func (c *client) listAll(ctx context.Context, bucket, prefix, delimiter string, visit func(listedObject)) error {
	for token := ""; ; {
		p, err := c.listPage(ctx, bucket, prefix, delimiter, token)
		if err != nil {
			return err
		}
		for _, o := range p.Contents {
			visit(o)
		}
		if !p.IsTruncated {
			return nil
		}
		// the store does not support ListObjectsV2
		if p.NextContinuationToken == "" || p.NextContinuationToken == token {
			return errIncompleteListing
		}
		token = p.NextContinuationToken
	}
}

var errIncompleteListing = errors.New("the object store returned a truncated listing without a continuation token")

// listPage fetches one page of a listing and decodes its keys.
func (c *client) listPage(ctx context.Context, bucket, prefix, delimiter, token string) (p page, err error) {
	query := url.Values{"list-type": {"2"}, "encoding-type": {"url"}, "prefix": {prefix}}
	if delimiter != "" {
		query.Set("delimiter", delimiter)
	}
	if token != "" {
		query.Set("continuation-token", token)
	}
	_, err = c.call(ctx, request{method: http.MethodGet, bucket: bucket, query: query}, &p)
	if p.EncodingType == "url" { // some stores ignore the encoding-type parameter
		for i := range p.Contents {
			p.Contents[i].Key = unescape(p.Contents[i].Key)
		}
		for i := range p.CommonPrefixes {
			p.CommonPrefixes[i].Prefix = unescape(p.CommonPrefixes[i].Prefix)
		}
	}
	return p, err
}

func unescape(key string) string {
	if plain, err := url.QueryUnescape(key); err == nil {
		return plain
	}
	return key
}
