package s3

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"

	"fletch/fault"
	"fletch/internal/base/files/object"
)

// matchForm is how a store wants the ETag in If-Match, for one kind of request. HTTP demands quotes, but some versions
// of Ceph compare the header with the bare ETag.
type matchForm struct{ quoted, bare atomic.Bool }

// ifMatch calls request with the header If-Match for a version, or with nil if that is empty. If a store refuses the
// quoted form although the object has that version, this request and all later ones use the bare form.
func (c *client) ifMatch(ctx context.Context, form *matchForm, key, version string, request func(*string) error) error {
	switch {
	case version == "" || !c.thirdParty || form.quoted.Load():
		return request(etag(version))
	case form.bare.Load():
		return request(&version)
	}
	for _, try := range []struct {
		header *string
		works  *atomic.Bool
	}{{etag(version), &form.quoted}, {&version, &form.bare}} {
		refusal := request(try.header)
		if refusal == nil {
			try.works.Store(true)
		}
		if status(refusal) != http.StatusPreconditionFailed {
			return refusal
		}
		is, err := c.Stat(ctx, key)
		if object.Ignore(err, object.ErrNotFound) != nil {
			return err
		}
		if is.Version != version {
			return refusal
		}
	}
	return c.unsupported(key, "refuses If-Match although the ETag matches, with and without quotes: "+
		"check that no proxy changes ETags, upgrade the store, or use another one")
}

// unsupported returns the error for a request that the store never accepts. The text follows the store's name.
func (c *client) unsupported(key, text string) error {
	return c.fail(key, fault.WithClass(fault.Permanent, &callError{c.store() + " " + text, errors.ErrUnsupported}))
}
