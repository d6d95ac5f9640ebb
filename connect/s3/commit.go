package s3

import (
	"context"
	"encoding/xml"
	"errors"
	"io/fs"
	"net/http"
	"net/url"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// Require implements external.Output.
func (u *upload) Require(p external.Precondition) { u.precondition = &p }

// Commit implements external.Output.
func (u *upload) Commit() error {
	end, err := u.finalRequest()
	if err != nil {
		return err
	}
	if u.mustBeNew {
		end.header.Set("If-None-Match", "*")
	}
	if u.precondition == nil {
		return u.publish(u.ctx, end)
	}
	if !u.precondition.Absent && u.precondition.Version == "" {
		return &connect.Error{
			File: u.address, Msg: "cannot be updated safely: the object store returns no ETag for it",
			Hint: "enable ETags in the object store, or write to a different object",
		}
	}
	enforced, err := u.enforcesConditions()
	switch {
	case err != nil:
		return u.explain(err, false)
	case !enforced:
		return u.publishUnderLock(end)
	case u.precondition.Absent:
		end.header.Set("If-None-Match", "*")
	default:
		end.header.Set("If-Match", `"`+u.precondition.Version+`"`)
	}
	if u.id != "" && u.client.endpoint != nil { // some stores enforce conditions on all writes except multipart uploads
		if err := u.publishUnderLock(end); !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return u.publish(u.ctx, end)
}

// finalRequest returns the request that makes the object visible.
func (u *upload) finalRequest() (request, error) {
	if u.id == "" {
		put := u.request(http.MethodPut, nil, u.part)
		u.describe(put.header)
		return put, nil
	}
	list, err := xml.Marshal(struct {
		XMLName xml.Name `xml:"CompleteMultipartUpload"`
		Part    []completedPart
	}{Part: u.parts})
	return u.request(http.MethodPost, url.Values{"uploadId": {u.id}}, list), err
}

// publish sends the final request. If the request fails, publish checks the object's state, since
// an attempt may have succeeded even though its response was lost.
func (u *upload) publish(ctx context.Context, end request) error {
	uncertain := false
	err := external.Retry(ctx, func() (bool, error) {
		_, err := u.client.callOnce(ctx, end, nil)
		uncertain = uncertain || mayHaveSucceeded(err)
		return false, err
	})
	if err == nil {
		u.done = true
		return nil
	}
	now, lookErr := u.stat(ctx)
	failedCondition := errors.Is(err, external.ErrChanged)
	switch {
	case lookErr == nil && now.writer == u.writer:
		u.done = true
		return nil
	case u.precondition != nil && (failedCondition || lookErr == nil && !u.holds(now)):
		if uncertain { // the outcome is unknown, and running the query again could apply its changes twice
			return &connect.Error{
				File: u.address,
				Msg: "may or may not have been updated: the object store did not confirm the write, " +
					"and another writer has since changed the object",
				Hint: "check the object's rows before you run the query again",
			}
		}
		return external.ErrChanged
	case failedCondition && now.exists:
		return u.explain(nil, true)
	}
	return u.explain(err, false)
}

// mayHaveSucceeded reports whether the store may have carried out a request that failed with err.
func mayHaveSucceeded(err error) bool {
	if refused, ok := errors.AsType[*apiError](err); ok {
		return refused.status/100 != 4 && refused.status != http.StatusServiceUnavailable
	}
	return errors.As(err, new(*external.TemporaryError))
}

// objectState is the result of a HEAD request.
type objectState struct {
	exists      bool
	tag, writer string
}

func (u *upload) stat(ctx context.Context) (objectState, error) {
	header, err := u.client.call(ctx, u.request(http.MethodHead, nil, nil), nil)
	if refused, ok := errors.AsType[*apiError](err); ok && refused.status == http.StatusNotFound {
		return objectState{}, nil
	}
	return objectState{exists: err == nil, tag: tagOf(header), writer: header.Get(writerHeader)}, err
}

// holds reports whether an object meets the precondition.
func (u *upload) holds(now objectState) bool {
	return now.exists != u.precondition.Absent && now.tag == u.precondition.Version
}
