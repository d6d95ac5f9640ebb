package s3

import (
	"errors"
	"net/http"
	"path"

	"github.com/rainsql/rainsql/connect/external"
)

// objectLock returns a lock for the object. The lock is needed on stores that accept the If-Match
// header on writes but ignore it.
func (u *upload) objectLock() lock {
	directory, name := path.Split(u.key)
	return lock{u.client, u.address, u.bucket, directory + "." + name + ".rainsql-lock-", u.writer}
}

// enforcesConditions reports whether the store rejects a write whose If-Match condition fails. It
// probes this once per client by attempting such a write to the lock object.
func (u *upload) enforcesConditions() (bool, error) {
	if u.client.endpoint == nil { // Amazon S3 enforces conditions
		return true, nil
	}
	if known := u.client.enforcesConditions.Load(); known != nil {
		return *known, nil
	}
	probe := u.objectLock().request(http.MethodPut, "")
	probe.header.Set("If-Match", `"00000000000000000000000000000000"`)
	_, err := u.client.call(u.ctx, probe, nil)
	if err == nil { // probe again, since some stores evaluate the condition only if the object exists
		defer u.objectLock().remove(u.ctx)
		_, err = u.client.call(u.ctx, probe, nil)
	}
	enforced := err != nil
	refused, isRefusal := errors.AsType[*apiError](err)
	switch {
	case err == nil, errors.Is(err, external.ErrChanged):
	case !isRefusal || external.IsTemporary(refused.status):
		return false, err
	case refused.status == http.StatusNotImplemented, refused.code == "InvalidArgument":
		enforced = false
	case refused.status != http.StatusNotFound:
		// Neither probing nor locking is possible, for example because the credentials grant access
		// only to the target. The store may ignore the condition, so check the condition here on
		// the client. This leaves only a short race window.
		now, err := u.stat(u.ctx)
		if err == nil && !u.holds(now) {
			err = external.ErrChanged
		}
		return true, err
	}
	u.client.enforcesConditions.Store(&enforced)
	return enforced, nil
}

// publishUnderLock checks the precondition and sends the final request while holding the object's
// lock.
func (u *upload) publishUnderLock(end request) error {
	held, release, err := u.objectLock().acquire(u.ctx)
	if err != nil {
		return u.explain(err, false)
	}
	defer release()
	now, err := u.stat(held)
	if err != nil {
		return u.explain(err, false)
	}
	if !u.holds(now) {
		return external.ErrChanged
	}
	return u.publish(held, end)
}

// CommittedVersion implements external.VersionedOutput.
func (u *upload) CommittedVersion() (string, error) {
	now, err := u.stat(u.ctx)
	if err != nil {
		return "", u.explain(err, false)
	}
	if !now.exists || now.writer != "" && now.writer != u.writer { // some stores drop metadata
		return "", external.ErrChanged
	}
	return now.tag, nil
}
