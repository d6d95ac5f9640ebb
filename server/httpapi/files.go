package httpapi

import (
	"errors"
	"io"
	"mime"
	"net/http"
	"path"
	"strconv"

	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/server/session"
)

// openStore opens the file store with the caller's permissions. The caller must call the returned
// function with the outcome of its work.
func (a *API) openStore(r *http.Request) (store *sdfs.Store, done func(error) error, err error) {
	s, done, err := a.access.Open(r.Context())
	if err != nil {
		return nil, nil, err
	}
	if store, err = s.OpenStore(r.Context()); err != nil {
		return nil, nil, done(err)
	}
	return store, done, nil
}

// transferBytes is the approximate buffer size of a download.
const transferBytes = 1 << 20

// maxDrainedBytes is how much of a rejected upload is read and discarded so that the client
// receives the error.
const maxDrainedBytes = 256 << 20

// getFile sends a file from the store unchanged.
func (a *API) getFile(w http.ResponseWriter, r *http.Request) error {
	store, done, err := a.openStore(r)
	if err != nil {
		return err
	}
	memory := a.access.Memory().Reserve("download")
	defer memory.Release()
	if err := memory.Grow(transferBytes); err != nil {
		return done(err)
	}
	name := r.PathValue("name")
	f, err := store.OpenFile(r.Context(), name)
	if err != nil {
		return done(explainMissing(err))
	}
	header := w.Header()
	// Never serve HTML, because its scripts would run with this server's origin.
	header.Set("Content-Type", "application/octet-stream")
	header.Set("Content-Disposition",
		mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(name)}))
	header.Set("Content-Length", strconv.FormatInt(f.Size(), 10))
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cache-Control", "no-store")
	_, err = io.Copy(&queryResponse{w: w}, io.NewSectionReader(f, 0, f.Size()))
	if err = done(errors.Join(err, f.Close())); err != nil {
		panic(http.ErrAbortHandler) // clients detect the truncation from Content-Length
	}
	return nil
}

// putFile atomically writes the request body to the store.
func (a *API) putFile(w http.ResponseWriter, r *http.Request) error {
	if err := session.RequireWriter(r.Context()); err != nil {
		return err
	}
	store, done, err := a.openStore(r)
	if err != nil {
		return err
	}
	release, err := a.access.Memory().ReserveQueued(r.Context(), "upload", session.UploadMemory(r.ContentLength))
	if err != nil {
		if r.Header.Get("Expect") == "" {
			// Without an Expect header, the client sends the whole body before it reads the
			// response.
			_, _ = io.CopyN(io.Discard, r.Body, maxDrainedBytes)
		}
		return done(err)
	}
	defer release()
	mode := sdfs.MustNotExist
	switch r.URL.Query().Get("mode") {
	case "replace":
		mode = sdfs.Replace
	case "append":
		mode = sdfs.Append
	}
	out, err := store.Create(r.Context(), r.PathValue("name"), mode)
	if err != nil {
		return done(explainMissing(err))
	}
	if _, err := io.Copy(out, r.Body); err != nil {
		return done(errors.Join(err, out.Abort()))
	}
	if err := done(explainMissing(out.Commit(r.Context()))); err != nil {
		return err
	}
	w.WriteHeader(http.StatusCreated)
	return nil
}

// deleteFile removes a file from the store.
func (a *API) deleteFile(w http.ResponseWriter, r *http.Request) error {
	store, done, err := a.openStore(r)
	if err != nil {
		return err
	}
	if err := done(explainMissing(store.Remove(r.Context(), r.PathValue("name")))); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// explainMissing maps not-found and already-exists errors to HTTP statuses.
func explainMissing(err error) error {
	switch {
	case errors.Is(err, sdfs.ErrNotFound):
		return &requestError{http.StatusNotFound, err.Error()}
	case errors.Is(err, sdfs.ErrExists):
		return &requestError{http.StatusConflict, err.Error() + "; use ?mode=replace to overwrite it"}
	}
	return err
}
