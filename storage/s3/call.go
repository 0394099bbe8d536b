package s3

import (
	"context"
	"errors"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"fletch/internal/base/auth/catalogcreds"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/object/transport"
)

// directoryConflict is versitygw's answer to a write if the key is a directory of its file system. It gives the same
// answer if a concurrent delete removes an empty parent directory during the write. Only a retry tells the two apart.
const (
	directoryConflict        = "ExistingObjectIsDirectory"
	directoryConflictRetries = 4
)

// call runs try until it succeeds or a retry would not help. The SDK has a retryer too, but gives up sooner. action is the permission
// that the request needs.
func (c *client) call(ctx context.Context, action, key string, try func(context.Context) error) error {
	renewed, conflicts := false, 0
	err := retry.Do(ctx, "s3://"+c.bucket, func(ctx context.Context) error {
		region := c.region.Load().(string)
		err := catalogcreds.Use(ctx, c.vendedKey, "s3://"+c.bucket+"/"+key, try, isRefusal)
		switch {
		case err == nil || ctx.Err() != nil:
			return err
		case c.moved(region, err):
			return retry.Transient(err, 0)
		case !renewed && (expired[code(err)] || refused[code(err)]):
			renewed = true
			c.credentials.Invalidate() // somebody may have logged in again
			return retry.Transient(err, 0)
		case code(err) == directoryConflict && conflicts < directoryConflictRetries:
			conflicts++
			return retry.Transient(err, 0)
		}
		return markTransient(err)
	})
	return c.explain(ctx, action, key, err)
}

// send is call for a single operation of the SDK.
func send[In, Out any](ctx context.Context, c *client, action, key string, operation func(context.Context, In, ...func(*s3.Options)) (Out, error), in In) (out Out, err error) {
	err = c.call(ctx, action, key, func(ctx context.Context) (err error) {
		out, err = operation(ctx, in)
		return err
	})
	return out, err
}

// moved reports whether an answer says that the bucket is in another region, and remembers which.
func (c *client) moved(from string, err error) bool {
	e, ok := errors.AsType[*smithyhttp.ResponseError](err)
	if !ok || e.Response.StatusCode != http.StatusBadRequest && e.Response.StatusCode/100 != 3 {
		return false
	}
	region := e.Response.Header.Get(regionHeader)
	if region == "" || region == from {
		return false
	}
	c.region.Store(region)
	return true
}

// markTransient marks the errors that a retry may fix.
func markTransient(err error) error {
	if _, ok := errors.AsType[*smithyhttp.RequestSendError](err); ok {
		return transport.Connection(err)
	}
	if e, ok := errors.AsType[interface {
		error
		RetryableError() bool
	}](err); ok && e.RetryableError() {
		return retry.Transient(err, 0) // the clock was off, and the SDK corrects it from now on
	}
	switch code(err) {
	case "ConditionalRequestConflict", "OperationAborted", "RequestTimeout", "SlowDown", "InternalError", "ServiceUnavailable":
		return retry.Transient(err, 0)
	}
	e, ok := errors.AsType[*smithyhttp.ResponseError](err)
	if ok && (transport.IsTransientStatus(e.Response.StatusCode) || e.Response.StatusCode/100 == 2) { // a success whose text was cut
		return retry.Transient(err, transport.RetryAfter(e.Response.Header))
	}
	return err
}

// isUnsupported reports whether an answer says that the store accepts no such request from anybody.
func isUnsupported(err error) bool {
	return status(err) == http.StatusMethodNotAllowed || status(err) == http.StatusNotImplemented || code(err) == "NotImplemented"
}

// code returns the store's error code, or an empty string.
func code(err error) string {
	if e, ok := errors.AsType[smithy.APIError](err); ok {
		return e.ErrorCode()
	}
	return ""
}

// status returns the status of the store's answer, or 0.
func status(err error) int {
	if e, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		return e.Response.StatusCode
	}
	return 0
}
