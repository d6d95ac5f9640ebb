package httpapi

import (
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/server/session"
)

// maxQueryBytes limits the size of a query.
const maxQueryBytes = 16 << 20

var errLongQuery = Refuse(http.StatusRequestEntityTooLarge, "the query exceeds the limit of %d MB", maxQueryBytes>>20)

// readText reads a request body and charges it to memory as it arrives, so a client cannot reserve
// memory by declaring a large body that it never sends.
func readText(w http.ResponseWriter, r *http.Request, memory *op.Reservation) (string, error) {
	body := http.MaxBytesReader(w, r.Body, maxQueryBytes)
	var text strings.Builder
	_, err := io.Copy(meteredWriter{&text, memory}, body)
	if errors.As(err, new(*op.ExhaustedError)) {
		text.Reset()
		memory.Release()
		// Drain the body, because most clients send all of it before they read the response.
		_, _ = io.Copy(io.Discard, body)
	}
	if errors.As(err, new(*http.MaxBytesError)) {
		return "", errLongQuery
	}
	return text.String(), err
}

type meteredWriter struct {
	to     io.Writer
	memory *op.Reservation
}

// Write implements io.Writer.
func (w meteredWriter) Write(p []byte) (int, error) {
	if err := w.memory.Grow(session.RequestMemory(len(p))); err != nil {
		return 0, err
	}
	return w.to.Write(p)
}
