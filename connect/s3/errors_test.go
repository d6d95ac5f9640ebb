package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect/external"
)

// TestExplain checks how each error response is classified and reported to the user.
func TestExplain(t *testing.T) {
	xml := func(code, message string) string {
		return "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>"
	}
	const login = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE"
	for _, c := range []struct {
		status     int
		body, told string
		passes     bool
		is         error
	}{
		{404, xml("NoSuchKey", "The key does not exist."), "s3://b/x: no such object", false, fs.ErrNotExist},
		{404, xml("NoSuchBucket", "It does not exist."),
			"s3://b/x: store:9000 returned NoSuchBucket: It does not exist; check the bucket name; to use a store other than Amazon S3, set AWS_ENDPOINT_URL", false, fs.ErrNotExist},
		{400, xml("ExpiredToken", "The token has expired."),
			"s3://b/x: store:9000 returned ExpiredToken: The token has expired; log in again, for example with aws sso login", false, fs.ErrPermission},
		{403, xml("AccessDenied", ""), "s3://b/x: store:9000 returned AccessDenied; " + login, false, fs.ErrPermission},
		{401, "", "s3://b/x: store:9000 returned 401 Unauthorized; " + login, false, fs.ErrPermission},
		{400, xml("SlowDown", ""), "s3://b/x: store:9000 returned SlowDown", true, nil},
		{400, xml("InternalError", ""), "s3://b/x: store:9000 returned InternalError", true, nil},
		{503, "", "s3://b/x: store:9000 returned 503 Service Unavailable", true, nil},
		{400, xml("RequestTimeout", ""), "s3://b/x: store:9000 returned RequestTimeout", true, nil},
		{400, xml("ServiceUnavailable", ""), "s3://b/x: store:9000 returned ServiceUnavailable", true, nil},
		{400, xml("InvalidArgument", "no."), "s3://b/x: store:9000 returned InvalidArgument: no", false, nil},
		{412, "", external.ErrChanged.Error(), false, external.ErrChanged},
	} {
		answer := &http.Response{
			StatusCode: c.status, Status: fmt.Sprint(c.status, " ", http.StatusText(c.status)), Header: http.Header{},
			Body: io.NopCloser(strings.NewReader(c.body)),
		}
		err := newAPIError(answer).asError(answer)
		_, passes := errors.AsType[*external.TemporaryError](err)
		client := &client{endpoint: &url.URL{Host: "store:9000"}}
		if got := client.explain(err, "s3://b/x"); got.Error() != c.told || passes != c.passes ||
			c.is != nil && !errors.Is(got, c.is) {
			t.Errorf("%d %s: %v, may pass: %t, want %s", c.status, c.body, got, passes, c.told)
		}
	}
	client := &client{}
	for err, want := range map[error]string{
		&net.DNSError{Err: "no such host", Name: "x.invalid", IsNotFound: true}: "s3://b/x: unknown host x.invalid; to use a store other than Amazon S3, set AWS_ENDPOINT_URL",
		errors.New("odd"): "s3://b/x: S3: odd", context.Canceled: context.Canceled.Error(),
	} {
		if got := client.explain(err, "s3://b/x"); got.Error() != want {
			t.Errorf("%v, want %s", got, want)
		}
	}
}

// TestRegionOfRefusal checks that the bucket's region is taken from the response header or body.
func TestRegionOfRefusal(t *testing.T) {
	for body, header := range map[string]string{
		"": "eu-1", "<Error><Region>eu-2</Region></Error>": "", "<Error><Region>eu-3</Region></Error>": "eu-1",
	} {
		answer := &http.Response{
			Header: http.Header{"X-Amz-Bucket-Region": {header}}, Body: io.NopCloser(strings.NewReader(body)),
		}
		want := header
		if header == "" {
			want = "eu-2"
		}
		if got := newAPIError(answer).region; got != want {
			t.Errorf("%s with header %q: %s, not %s", body, header, got, want)
		}
	}
}
