package httpapi

import (
	"errors"
	"io"
	"net/http"
	"os"
	"time"
)

// maxClientPause is how long a client may stall while sending a request or reading a response.
const maxClientPause = time.Minute

// SendPart writes and flushes part of a response. It fails if the client stalls for a minute.
func SendPart(w http.ResponseWriter, part []byte) error {
	c := http.NewResponseController(w)
	_ = c.SetWriteDeadline(time.Now().Add(maxClientPause)) // httptest recorders do not support deadlines
	if _, err := w.Write(part); err != nil {
		return err
	}
	return c.Flush()
}

// requestBody sets a read deadline before each read of a request body. The deadline stays in effect
// until EOF, because net/http reads any unread part of the body before responding. At EOF it is
// cleared, since the server then waits indefinitely for the client to disconnect.
type requestBody struct {
	io.ReadCloser
	conn *http.ResponseController
}

// boundPauses makes reads of the request body fail if the client stalls for a minute.
func boundPauses(w http.ResponseWriter, r *http.Request) {
	if r.Body == nil || r.Body == http.NoBody {
		return
	}
	body := &requestBody{r.Body, http.NewResponseController(w)}
	body.expectMore()
	r.Body = body
}

func (b *requestBody) expectMore() {
	_ = b.conn.SetReadDeadline(time.Now().Add(maxClientPause)) // httptest recorders do not support deadlines
}

// Read implements io.Reader.
func (b *requestBody) Read(p []byte) (int, error) {
	b.expectMore()
	n, err := b.ReadCloser.Read(p)
	switch {
	case errors.Is(err, io.EOF):
		_ = b.conn.SetReadDeadline(time.Time{})
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = Refuse(http.StatusRequestTimeout, "incomplete request: no data received for %v", maxClientPause)
	}
	return n, err
}
