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

// explain converts err to a user-facing error that includes the host, its response and a hint.
func explain(err error, address string) error {
	if err == nil || errors.As(err, new(*connect.Error)) || errors.Is(err, context.Canceled) ||
		errors.Is(err, external.ErrChanged) {
		return err
	}
	host, name := "the server", "HOST"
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
		e.Hint, e.Err = "check the URL", fs.ErrNotExist
	case http.StatusUnauthorized, http.StatusForbidden:
		e.Err = fs.ErrPermission
		e.Hint = "add a line to ~/.netrc (machine " + name +
			" login NAME password SECRET), add a token to the file named by " +
			headersVariable + ", or renew the signed URL"
	case http.StatusMethodNotAllowed:
		e.Hint = "the URL may be signed for a method other than GET"
	}
	return e
}
