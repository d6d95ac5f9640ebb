package s3

import (
	"context"
	"net/http"
	"strings"

	"github.com/rainsql/rainsql/connect/external"
)

// Browse implements external.Browser. It completes bucket names, and then directories and objects
// within a bucket.
func (c *client) Browse(ctx context.Context, typed string) ([]external.Entry, error) {
	if err := c.prepare(); err != nil {
		return nil, err
	}
	bucket, prefix, inBucket := strings.Cut(strings.TrimPrefix(typed, "s3://"), "/")
	if !inBucket {
		return c.buckets(ctx, bucket)
	}
	page, err := c.listPage(ctx, bucket, prefix, "/", "")
	if err != nil {
		return nil, c.explain(err, typed)
	}
	var list []external.Entry
	for _, dir := range page.CommonPrefixes {
		list = append(list, external.Entry{Address: "s3://" + bucket + "/" + dir.Prefix})
	}
	for _, o := range page.Contents {
		if !strings.HasSuffix(o.Key, "/") {
			list = append(list, external.Entry{Address: "s3://" + bucket + "/" + o.Key, Size: o.Size})
		}
	}
	return list, nil
}

func (c *client) buckets(ctx context.Context, prefix string) (list []external.Entry, err error) {
	var all struct {
		Buckets struct {
			Bucket []struct{ Name string }
		}
	}
	if _, err := c.call(ctx, request{method: http.MethodGet}, &all); err != nil {
		return nil, c.explain(err, "s3://")
	}
	for _, b := range all.Buckets.Bucket {
		if strings.HasPrefix(b.Name, prefix) {
			list = append(list, external.Entry{Address: "s3://" + b.Name + "/"})
		}
	}
	return list, nil
}
