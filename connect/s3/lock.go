package s3

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"path"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// Some stores accept If-Match on a write and ignore it. There, writers exclude each other with lock
// objects: each creates its own hidden object next to the target, and holds the lock if a listing
// then shows no other. This needs only listings that include completed writes.
const (
	maxLockWait = time.Minute
	maxLockHold = 4 * time.Minute
	lockExpiry  = maxLockHold + time.Minute // the lock of a killed writer is ignored after this time
)

func (u *upload) lockPrefix() string {
	directory, name := path.Split(u.key)
	return directory + "." + name + ".rainsql-lock-"
}

// lockRequest addresses the lock object of this writer. An empty lock object claims nothing.
func (u *upload) lockRequest(method, body string) request {
	r := u.request(method, nil, []byte(body))
	r.key = u.lockPrefix() + u.writer
	return r
}

// enforcesConditions reports whether the store rejects a write whose If-Match is false. It tries
// such a write on the lock object, once per client.
func (u *upload) enforcesConditions() (bool, error) {
	if u.client.endpoint == nil { // Amazon S3 does
		return true, nil
	}
	if known := u.client.enforcesConditions.Load(); known != nil {
		return *known, nil
	}
	probe := u.lockRequest(http.MethodPut, "")
	probe.header.Set("If-Match", `"00000000000000000000000000000000"`)
	_, err := u.client.call(u.ctx, probe, nil)
	if err == nil { // some stores evaluate the condition only if the object exists
		defer u.unlock()
		_, err = u.client.call(u.ctx, probe, nil)
	}
	enforced := err != nil
	refused, isRefusal := errors.AsType[*refusal](err)
	switch {
	case err == nil, errors.Is(err, external.ErrChanged):
	case !isRefusal || external.IsTemporary(refused.status):
		return false, err
	case refused.status == http.StatusNotImplemented, refused.code == "InvalidArgument":
		enforced = false
	case refused.status != http.StatusNotFound:
		// No test and no lock is possible, as when the credentials are limited to the target. In case the
		// store ignores the condition, check it here, which leaves only a short race.
		now, err := u.stat(u.ctx)
		if err == nil && !u.holds(now) {
			err = external.ErrChanged
		}
		return true, err
	}
	u.client.enforcesConditions.Store(&enforced)
	return enforced, nil
}

// publishUnderLock checks the precondition and sends the final request while it holds the lock.
func (u *upload) publishUnderLock(end request) error {
	defer u.unlock()
	for pause, began := 20*time.Millisecond, time.Now(); ; pause = min(2*pause, 2*time.Second) {
		holder, err := u.tryPublish(end)
		if holder == "" {
			return err
		}
		if time.Since(began) > maxLockWait {
			return &connect.Error{
				File: u.address, Msg: "is locked by another writer",
				Hint: "run the query again; if that writer was killed, delete s3://" + u.bucket + "/" + holder,
			}
		}
		u.unlock()
		select {
		case <-u.ctx.Done():
			return context.Cause(u.ctx)
		case <-time.After(pause + rand.N(2*pause)):
		}
	}
}

// tryPublish returns the key of a competing lock object if there is one.
func (u *upload) tryPublish(end request) (holder string, err error) {
	ctx, cancel := context.WithTimeout(u.ctx, maxLockHold)
	defer cancel()
	claim := u.lockRequest(http.MethodPut, "locked")
	if _, err := u.client.call(ctx, claim, nil); err != nil {
		return "", u.explain(err, false)
	}
	var locks []listedObject
	err = u.client.listAll(ctx, u.bucket, u.lockPrefix(), "/", func(o listedObject) { locks = append(locks, o) })
	own := slices.IndexFunc(locks, func(o listedObject) bool { return o.Key == claim.key })
	if err == nil && own < 0 {
		err = errors.New("it ignores conditional writes and its listings lag, so the object cannot be updated safely")
	}
	if err != nil {
		return "", u.explain(err, false)
	}
	for i, o := range locks {
		if i != own && o.Size > 0 && locks[own].LastModified.Sub(o.LastModified) < lockExpiry {
			return o.Key, nil
		}
	}
	now, err := u.stat(ctx)
	if err != nil {
		return "", u.explain(err, false)
	}
	if !u.holds(now) {
		return "", external.ErrChanged
	}
	return "", u.publish(ctx, end)
}

// unlock removes the lock object, or empties it if deleting is not permitted. Failure is not an
// error of the write, because the lock expires.
func (u *upload) unlock() {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(u.ctx), abortTimeout)
	defer cancel()
	if _, err := u.client.call(ctx, u.lockRequest(http.MethodDelete, ""), nil); err != nil {
		_, _ = u.client.call(ctx, u.lockRequest(http.MethodPut, ""), nil)
	}
}
