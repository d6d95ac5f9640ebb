package s3

import (
	"net/url"
	"testing"
)

// TestAddressOfRequest checks when the bucket goes in the host name and when it goes in the path.
func TestAddressOfRequest(t *testing.T) {
	for _, c := range []struct{ endpoint, bucket, key, want string }{
		{"", "b", "k/ü a+b", "https://b.s3.eu-north-1.amazonaws.com/k/%C3%BC%20a%2Bb?x=1%202"},
		{"", "b.c", "k", "https://s3.eu-north-1.amazonaws.com/b.c/k?x=1%202"},
		{"", "", "", "https://s3.eu-north-1.amazonaws.com/?x=1%202"},
		{"http://h:9000", "b", "k", "http://h:9000/b/k?x=1%202"},
		{"http://h:9000/base/", "b.c", "k", "http://h:9000/base/b.c/k?x=1%202"},
		{"http://h:9000/base", "", "", "http://h:9000/base/?x=1%202"},
	} {
		client := &client{}
		if c.endpoint != "" {
			u, err := url.Parse(c.endpoint)
			if err != nil {
				t.Fatal(err)
			}
			client.endpoint = u
		}
		if got := client.address(request{bucket: c.bucket, key: c.key, query: url.Values{"x": {"1 2"}}}, "eu-north-1").
			String(); got != c.want {
			t.Errorf("%s/%s at %q: %s, not %s", c.bucket, c.key, c.endpoint, got, c.want)
		}
	}
}
