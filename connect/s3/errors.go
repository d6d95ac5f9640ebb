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

// explain makes an error for users: which host, what it said, and what to do.
func (c *client) explain(err error, address string) error {
	if err == nil || errors.As(err, new(*connect.Error)) || errors.Is(err, context.Canceled) || errors.Is(err, external.ErrChanged) {
		return err
	}
	if errors.Is(err, errIncompleteListing) {
		return &connect.Error{File: address, Msg: err.Error(), Hint: "write more of the name before the first wildcard"}
	}
	host := "S3"
	if c.endpoint != nil {
		host = c.endpoint.Host
	}
	refused, ok := errors.AsType[*refusal](err)
	if !ok {
		e := external.ExplainTransport(err, address, host)
		if errors.As(err, new(*net.DNSError)) {
			e.Hint = "AWS_ENDPOINT_URL names another store than Amazon's"
		}
		return e
	}
	e := &connect.Error{File: address, Msg: fmt.Sprintf("%s %s", host, refused), Err: err}
	switch {
	case refused.code == "NoSuchBucket":
		e.Hint, e.Err = "check the name; AWS_ENDPOINT_URL names another store than Amazon's", fs.ErrNotExist
	case refused.status == http.StatusNotFound:
		e.Msg, e.Err = "no such object", fs.ErrNotExist
	case refused.code == "ExpiredToken":
		e.Hint, e.Err = "log in anew, such as by aws sso login", fs.ErrPermission
	case refused.status == http.StatusForbidden, refused.status == http.StatusUnauthorized:
		e.Hint, e.Err = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE", fs.ErrPermission
	}
	return e
}
