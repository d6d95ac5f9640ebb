package httpapi

import (
	"errors"
	"io"
	"net/http"
	"os"
	"time"
)

// maxClientPause is how long a client may take nothing of an answer, and send nothing of a request that it has begun.
const maxClientPause = time.Minute

// SendPart writes a part of an answer, and sends it at once. A client that takes nothing for a minute is an error.
func SendPart(w http.ResponseWriter, part []byte) error {
	c := http.NewResponseController(w)
	_ = c.SetWriteDeadline(time.Now().Add(maxClientPause)) // a test's recorder has none
	if _, err := w.Write(part); err != nil {
		return err
	}
	return c.Flush()
}

// requestBody bounds the pauses of a client that sends. The bound holds until the end of the body: the server reads what
// a handler left of it before it answers. Behind the end the server waits for the client to hang up, which has no bound.
type requestBody struct {
	io.ReadCloser
	conn *http.ResponseController
}

// boundPauses has a request's body drop a client that pauses for a minute.
func boundPauses(w http.ResponseWriter, r *http.Request) {
	if r.Body == nil || r.Body == http.NoBody {
		return
	}
	body := &requestBody{r.Body, http.NewResponseController(w)}
	body.expectMore()
	r.Body = body
}

func (b *requestBody) expectMore() {
	_ = b.conn.SetReadDeadline(time.Now().Add(maxClientPause)) // as above
}

// Read implements io.Reader.
func (b *requestBody) Read(p []byte) (int, error) {
	b.expectMore()
	n, err := b.ReadCloser.Read(p)
	switch {
	case errors.Is(err, io.EOF):
		_ = b.conn.SetReadDeadline(time.Time{})
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = Refuse(http.StatusRequestTimeout, "the request stopped before its end: nothing came for %v", maxClientPause)
	}
	return n, err
}
