package web

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/internal/secrets"
)

// explain makes an error for users: which host, what it said, and what to do.
func explain(err error, address string) error {
	if err == nil || errors.As(err, new(*connect.Error)) || errors.Is(err, context.Canceled) || errors.Is(err, external.ErrChanged) {
		return err
	}
	host, name := "its server", "HOST"
	if u, parsed := url.Parse(address); parsed == nil && u.Host != "" {
		host, name = u.Host, u.Hostname()
	}
	refusal, ok := errors.AsType[*statusError](err)
	if !ok {
		return external.ExplainTransport(err, address, host)
	}
	e := &connect.Error{File: secrets.Mask(address), Msg: fmt.Sprintf("%s %s", host, refusal), Err: err}
	switch refusal.code {
	case http.StatusNotFound, http.StatusGone:
		e.Hint, e.Err = "check the address", fs.ErrNotExist
	case http.StatusUnauthorized, http.StatusForbidden:
		e.Err = fs.ErrPermission
		e.Hint = "add a line to ~/.netrc (machine " + name + " login NAME password SECRET), put a token into the file that " +
			headersVariable + " names, or renew a signed URL"
	case http.StatusMethodNotAllowed:
		e.Hint = "a signed address may be for another kind of request than to read"
	}
	return e
}
