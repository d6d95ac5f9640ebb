package s3

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// explain converts err to a user-facing error that includes the host, its response and a hint.
func (c *client) explain(err error, address string) error {
	if err == nil || errors.As(err, new(*connect.Error)) || errors.Is(err, context.Canceled) ||
		errors.Is(err, external.ErrChanged) {
		return err
	}
	if errors.Is(err, errIncompleteListing) {
		return &connect.Error{File: address, Msg: err.Error(), Hint: "use a longer prefix before the first wildcard"}
	}
	host := "S3"
	if c.endpoint != nil {
		host = c.endpoint.Host
	}
	refused, ok := errors.AsType[*apiError](err)
	if !ok {
		e := external.ExplainTransport(err, address, host)
		if errors.As(err, new(*net.DNSError)) {
			e.Hint = "to use a store other than Amazon S3, set AWS_ENDPOINT_URL"
		}
		return e
	}
	e := &connect.Error{File: address, Msg: fmt.Sprintf("%s %s", host, refused), Err: err}
	switch {
	case refused.code == "NoSuchBucket":
		e.Hint, e.Err = "check the bucket name; to use a store other than Amazon S3, set AWS_ENDPOINT_URL",
			fs.ErrNotExist
	case refused.status == http.StatusNotFound:
		e.Msg, e.Err = "no such object", fs.ErrNotExist
	case refused.code == "ExpiredToken":
		e.Hint, e.Err = "log in again, for example with aws sso login", fs.ErrPermission
	case refused.status == http.StatusForbidden, refused.status == http.StatusUnauthorized:
		e.Hint, e.Err = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE", fs.ErrPermission
	}
	return e
}
