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

// openStore returns the file store, for what the sender of a request may do. done takes the error of the work.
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

// transferBytes is about what a download buffers.
const transferBytes = 1 << 20

// maxDrainedBytes is how much of a refused upload is read so that its client gets the error.
const maxDrainedBytes = 256 << 20

// getFile sends a file of the store as it is.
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
	header.Set("Content-Type", "application/octet-stream") // never a page: the text of a file would run as one of this site
	header.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(name)}))
	header.Set("Content-Length", strconv.FormatInt(f.Size(), 10))
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cache-Control", "no-store")
	_, err = io.Copy(&answer{w: w}, io.NewSectionReader(f, 0, f.Size()))
	if err = done(errors.Join(err, f.Close())); err != nil {
		panic(http.ErrAbortHandler) // clients tell from the length that it is not whole
	}
	return nil
}

// putFile writes the body into the store: all of it, or nothing.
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
		if r.Header.Get("Expect") == "" { // such a client reads the response only after it has sent everything
			_, _ = io.CopyN(io.Discard, r.Body, maxDrainedBytes)
		}
		return done(err)
	}
	defer release()
	mode := sdfs.MustNotExist
	if r.URL.Query().Get("mode") == "replace" {
		mode = sdfs.Replace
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

// deleteFile removes a file of the store.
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

// explainMissing gives the errors about names their status.
func explainMissing(err error) error {
	switch {
	case errors.Is(err, sdfs.ErrNotFound):
		return &requestError{http.StatusNotFound, err.Error()}
	case errors.Is(err, sdfs.ErrExists):
		return &requestError{http.StatusConflict, err.Error() + ": ?mode=replace replaces it"}
	}
	return err
}
