package stream

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/sdfs"
)

// A resource is a record that a job may have created an object, such as a replication slot, in a
// source system. The record is written before the object is created and removed after the object is
// deleted. Nothing is therefore left behind, even if the job is dropped while it is paused or while
// the system is down.
type resource struct {
	Folder string // the directory of the job
	Path   string
	ID     string // see connector.FollowRequest.Resource
}

// ResourceDir is the store directory of the resource records. It is outside the jobs' directories,
// which are removed together with the jobs.
const ResourceDir = "system/jobs/resources/"

func resourcePrefix(folder string) string { return ResourceDir + shortHash(folder) + "-" }

func shortHash(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// newStreamID returns an ID that is unique among all clusters that use the same external system.
func newStreamID() string { return strings.ToLower(rand.Text()[:20]) }

// resourceID returns the ID of the job's resource for a followed path, recording it if necessary.
// It returns "" if the path needs no resource.
func (st *continuousQuery) resourceID(ctx context.Context, path string) (string, error) {
	if _, owns := st.sources.follows[path].connector.(connector.ResourceOwner); !owns || st.env.Job == nil {
		return "", nil
	}
	store, name := st.sources.opener.Store, resourcePrefix(st.cfg.dir)+shortHash(path)
	r, err := readResource(ctx, store, name)
	if !errors.Is(err, fs.ErrNotExist) {
		return r.ID, err
	}
	r = resource{Folder: st.cfg.dir, Path: path, ID: newStreamID()}
	text, err := json.Marshal(r)
	if err != nil {
		return "", err
	}
	open, err := store.Open(ctx)
	if err != nil {
		return "", err
	}
	_, err = open.WriteAll(ctx, []sdfs.InputFile{{
		Name: name, Size: int64(len(text)),
		Copy: func(_ context.Context, w io.Writer) error {
			_, err := w.Write(text)
			return err
		},
	}}, sdfs.WriteOptions{})
	return r.ID, err
}

func readResource(ctx context.Context, store *places.Store, name string) (r resource, _ error) {
	f, err := store.Place(ctx).Open(name, name)
	if err != nil {
		return r, err
	}
	const maxBytes = 1 << 20
	err = json.NewDecoder(io.NewSectionReader(f, 0, min(f.Size(), maxBytes))).Decode(&r)
	return r, errors.Join(err, f.Close())
}

// releaseUnusedResources releases the resources of sources that an edited job no longer follows.
func (st *continuousQuery) releaseUnusedResources(ctx context.Context) {
	if st.env.Job == nil || !st.altered {
		return
	}
	err := releaseResources(ctx, st.sources.opener, resourcePrefix(st.cfg.dir), func(r resource) (bool, error) {
		return slices.Contains(st.stream.Paths, r.Path), nil
	})
	if err != nil { // the release is attempted again when the job is dropped
		st.h.Notice(err.Error())
	}
}

// checkTimeout limits how long a listing of jobs waits for another system.
const checkTimeout = 2 * time.Second

// CheckResources returns any problems with the resources of the job that owns the given directory.
// It is not needed for a running job, which reports such problems itself.
func CheckResources(ctx context.Context, h *places.SessionOpener, dir string) (warnings []connector.Warning) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	files, _ := h.Store.List(ctx, resourcePrefix(dir)+"*") // the warnings are best effort
	for _, f := range files {
		r, err := readResource(ctx, h.Store, f.Name)
		if err != nil {
			continue
		}
		c, _ := h.Source(ctx, r.Path)
		if owner, ok := c.(connector.ResourceOwner); ok {
			warnings = append(warnings, owner.CheckResource(ctx, r.Path, r.ID)...)
		}
	}
	return warnings
}

// ReleaseResources releases the resources of the jobs that no longer exist. For each resource that
// it finds, it then calls the jobExists function with the directory of the resource's job.
func ReleaseResources(ctx context.Context, h *places.SessionOpener, jobExists func(dir string) (bool, error)) error {
	return releaseResources(ctx, h, ResourceDir, func(r resource) (bool, error) { return jobExists(r.Folder) })
}

func releaseResources(
	ctx context.Context, h *places.SessionOpener, prefix string, isUsed func(resource) (bool, error),
) error {
	files, err := h.Store.List(ctx, prefix+"*")
	for _, f := range files {
		err = errors.Join(err, releaseResource(ctx, h, f.Name, isUsed))
	}
	return err
}

func releaseResource(
	ctx context.Context, h *places.SessionOpener, name string, isUsed func(resource) (bool, error),
) error {
	r, err := readResource(ctx, h.Store, name)
	if errors.Is(err, fs.ErrNotExist) { // another server has already released the resource
		return nil
	} else if err != nil {
		return err
	}
	if used, err := isUsed(r); used || err != nil {
		return err
	}
	c, err := h.Source(ctx, r.Path)
	if owner, ok := c.(connector.ResourceOwner); ok {
		err = owner.ReleaseResource(ctx, r.Path, r.ID)
	}
	if err != nil {
		return fmt.Errorf("cannot release a job's resources in %s: %w", secrets.Mask(r.Path), err)
	}
	open, err := h.Store.Open(ctx)
	if err != nil {
		return err
	}
	return removeFiles(ctx, open, []string{name})
}
