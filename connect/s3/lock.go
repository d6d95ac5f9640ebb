package s3

import (
	"context"
	crand "crypto/rand"
	"errors"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/internal/backoff"
)

// Locks are leases. The holder stops writing if it has not renewed the lock within lockValidity.
// Other writers ignore a lock that is older than lockExpiry, as measured by the store's clock.
const (
	lockRenewal  = 4 * time.Second
	lockValidity = 20 * time.Second
	lockExpiry   = 30 * time.Second
	maxLockWait  = 5 * time.Minute
)

var errListingsLag = errors.New("the object store ignores conditional writes and its listings are not consistent, " +
	"so the object cannot be updated safely")

// A lock provides mutual exclusion without conditional writes. Each writer creates its own hidden
// object, and holds the lock if a subsequent listing shows no other object with the same prefix.
// This requires only that listings include all completed writes.
type lock struct {
	client                *client
	address               string // URL of the protected object or directory, for error messages
	bucket, prefix, owner string
}

// LockDirectory implements external.DirectoryLocker.
func (c *client) LockDirectory(ctx context.Context, address string) (context.Context, func(), error) {
	const name = ".rainsql-upsert-lock-"
	bucket, prefix, err := split(address + name)
	if err != nil {
		return nil, nil, err
	}
	if err := c.prepare(); err != nil {
		return nil, nil, err
	}
	held, release, err := lock{c, address, bucket, prefix, crand.Text()}.acquire(ctx)
	if errors.Is(err, errListingsLag) {
		return nil, nil, errors.ErrUnsupported
	}
	if err = c.explain(err, address); errors.Is(err, fs.ErrPermission) {
		return nil, nil, errors.ErrUnsupported
	}
	return held, release, err
}

// request returns a request for this writer's lock object. An empty lock object does not hold the
// lock.
func (l lock) request(method, body string) request {
	return request{method: method, bucket: l.bucket, key: l.prefix + l.owner, body: []byte(body), header: http.Header{}}
}

// acquire waits for the lock and keeps renewing it until the returned release function is called.
// The returned context is canceled if the lock is lost.
func (l lock) acquire(ctx context.Context) (held context.Context, release func(), err error) {
	for retry, began := 0, time.Now(); ; retry++ {
		claimed := time.Now()
		holder, err := l.claim(ctx)
		if err == nil && holder == "" && time.Since(claimed) < lockValidity {
			held, release = l.keep(ctx, claimed)
			return held, release, nil
		}
		l.remove(ctx)
		if err != nil {
			return nil, nil, err
		}
		if time.Since(began) > maxLockWait {
			return nil, nil, &connect.Error{
				File: l.address, Msg: "is locked by another writer",
				Hint: "run the query again when that writer has finished",
			}
		}
		pause := backoff.Exponential(retry, 20*time.Millisecond, 2*time.Second)
		if err := backoff.Sleep(ctx, pause+rand.N(2*pause)); err != nil {
			return nil, nil, err
		}
	}
}

// claim writes the lock object and returns the key of a competing lock object, if any.
func (l lock) claim(ctx context.Context) (holder string, err error) {
	claim := l.request(http.MethodPut, "locked")
	if _, err := l.client.call(ctx, claim, nil); err != nil {
		return "", err
	}
	var locks []listedObject
	if err := l.client.listAll(ctx, l.bucket, l.prefix, "/", func(o listedObject) {
		locks = append(locks, o)
	}); err != nil {
		return "", err
	}
	own := slices.IndexFunc(locks, func(o listedObject) bool { return o.Key == claim.key })
	if own < 0 {
		return "", errListingsLag
	}
	for i, o := range locks {
		if i != own && o.Size > 0 && locks[own].LastModified.Sub(o.LastModified) < lockExpiry {
			return o.Key, nil
		}
	}
	return "", nil
}

// keep renews the lock in the background. The argument named claimed is a time just before the lock
// object was written.
func (l lock) keep(ctx context.Context, claimed time.Time) (held context.Context, release func()) {
	held, cancel := context.WithCancelCause(ctx)
	expiry := time.AfterFunc(lockValidity-time.Since(claimed), func() {
		cancel(&connect.Error{
			File: l.address, Msg: "cannot renew the lock", Hint: "check the connection to the object store",
		})
	})
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-stop:
				return
			case <-held.Done():
				return
			case <-time.After(lockRenewal):
			}
			began := time.Now()
			if _, err := l.client.callOnce(held, l.request(http.MethodPut, "locked"), nil); err == nil {
				expiry.Reset(lockValidity - time.Since(began))
			}
		}
	}()
	return held, func() {
		close(stop)
		<-stopped // wait, because an in-flight renewal would recreate the object
		expiry.Stop()
		cancel(nil)
		l.remove(ctx)
	}
}

// remove deletes the lock object, or empties it if deletion is not permitted. Errors are ignored,
// because the lock expires anyway.
func (l lock) remove(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
	defer cancel()
	if _, err := l.client.call(ctx, l.request(http.MethodDelete, ""), nil); err != nil {
		_, _ = l.client.call(ctx, l.request(http.MethodPut, ""), nil)
	}
}
