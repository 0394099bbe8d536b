package s3

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"fletch/fault"
	"fletch/internal/base/files/object"
)

// The error codes for expired and for invalid credentials.
var (
	expired = map[string]bool{"ExpiredToken": true, "ExpiredTokenException": true, "TokenRefreshRequired": true}
	refused = map[string]bool{"InvalidAccessKeyId": true, "SignatureDoesNotMatch": true, "InvalidToken": true, "InvalidClientTokenId": true}
)

// callError has a text of ours and the SDK's error as its cause. The SDK's own text is long, and may repeat what a store has sent.
type callError struct {
	text  string
	cause error
}

func (e *callError) Error() string { return e.text }
func (e *callError) Unwrap() error { return e.cause }

// fail adds the object's name to an error.
func (c *client) fail(key string, err error) error {
	return fmt.Errorf("s3://%s/%s: %w", c.bucket, key, err)
}

// explain says what an error of a call means for the user, and what to do about it. action is the permission that the call needed.
func (c *client) explain(ctx context.Context, action, key string, err error) error {
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		return c.fail(key, context.Cause(ctx))
	}
	if e, ok := errors.AsType[*missingError](err); ok {
		return c.fail(key, e)
	}
	// A store that refuses one machine may accept another, which has other credentials and another clock.
	machine := func(format string, args ...any) error {
		return c.fail(key, fault.OfMachine(fault.WithClass(fault.User, &callError{fmt.Sprintf(format, args...), err})))
	}
	permanent := func(format string, args ...any) error {
		return c.fail(key, fault.WithClass(fault.Permanent, &callError{fmt.Sprintf(format, args...), err}))
	}
	code, status := code(err), status(err)
	switch {
	case code == "NoSuchBucket":
		return permanent("%s has no bucket %q: check the name, or make the bucket", c.store(), c.bucket)
	case expired[code]:
		return machine("the credentials for %s have expired: log in again, as with aws sso login", c.store())
	case refused[code]:
		return machine("%s does not accept the credentials (%s): check the access key and its secret, in the environment or the profile", c.store(), code)
	case code == "RequestTimeTooSkewed" || code == "RequestExpired":
		return machine("this machine's clock differs from that of %s: set it, as with timedatectl set-ntp true", c.store())
	case status/100 == 3 || code == "AuthorizationHeaderMalformed":
		return permanent("the bucket is not in the region %s: name its region, as in s3://%s/dir?region=eu-west-1", c.region.Load(), c.bucket)
	case status == http.StatusForbidden && c.anonymous:
		return permanent("not everybody has the right %s on the bucket %q: leave out anonymous=true, so that Fletch uses your credentials", action, c.bucket)
	case status == http.StatusForbidden && c.directory:
		return machine("the credentials lack the right s3express:CreateSession on the bucket %q, or may only read%s", c.bucket, c.storeMessage(ctx, err))
	case status == http.StatusForbidden || code == "AccessDenied": // a batch has no status for each object
		hint := ""
		if action == "s3:GetObject" {
			hint = ", or the object does not exist: only with the right s3:ListBucket the store says so"
		}
		hint += c.storeMessage(ctx, err)
		if !c.pays { // the store refuses that in the same way
			hint += "; if the bucket has Requester Pays, accept the charges with ?requester_pays=true"
		}
		return machine("the credentials lack the right %s on the bucket %q%s", action, c.bucket, hint)
	case status == http.StatusNotFound:
		return c.fail(key, &callError{object.ErrNotFound.Error(), errors.Join(object.ErrNotFound, err)})
	case status == http.StatusPreconditionFailed:
		return c.fail(key, &callError{object.ErrChanged.Error(), errors.Join(object.ErrChanged, err)})
	case isUnsupported(err):
		err = errors.Join(errors.ErrUnsupported, err)
		return permanent("%s does not support this use of %s%s: use another kind of bucket, or name an Iceberg table by its catalog",
			c.store(), action, c.storeMessage(ctx, err))
	case code != "":
		return c.fail(key, &callError{fmt.Sprintf("%s failed%s", action, c.storeMessage(ctx, err)), err})
	}
	if e, ok := errors.AsType[*smithyhttp.RequestSendError](err); ok {
		text := fmt.Sprintf("can't reach %s: check the endpoint, the network and the proxies: %v", c.store(), e.Err)
		return c.fail(key, &callError{text, err})
	}
	return c.fail(key, err)
}

// notAStore is the error for an endpoint that answers a listing with something else, as the console beside a store does.
func (c *client) notAStore(prefix, answer string) error {
	return c.fail(prefix, fault.Permanentf("%s answers with %s instead of a list of objects: check that the endpoint is "+
		"that of its S3 API, with the right port and without a path", c.store(), answer))
}

// store names the store in messages.
func (c *client) store() string {
	if c.endpoint == "" {
		return "AWS"
	}
	return "the store at " + c.endpoint
}

// signature is what a signature looks like.
var signature = regexp.MustCompile(`[0-9a-f]{64}`)

// storeMessage returns the store's error message. Some stores repeat parts of the request.
func (c *client) storeMessage(ctx context.Context, err error) string {
	e, ok := errors.AsType[smithy.APIError](err)
	if !ok {
		return ""
	}
	if c.vendedKey != "" { // which credentials the message may quote is no longer known
		return fmt.Sprintf(" (the store says: %s)", e.ErrorCode())
	}
	text := signature.ReplaceAllLiteralString(e.ErrorMessage(), "...")
	if used, err := c.credentials.Retrieve(ctx); err == nil {
		for _, secret := range []string{used.AccessKeyID, used.SecretAccessKey, used.SessionToken} {
			if secret != "" {
				text = strings.ReplaceAll(text, secret, "...")
			}
		}
	}
	return fmt.Sprintf(" (the store says: %s: %.500s)", e.ErrorCode(), text)
}

// missingError is an error of the search for settings or credentials, not of the store.
type missingError struct{ error }

func (e *missingError) Unwrap() error { return e.error }

// missing explains an error of that search.
func missing(err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*processcreds.ProviderError](err); ok {
		err = &callError{"credential_process in the profile failed, or did not print what AWS's tools expect", err} // its own text may repeat a secret
	}
	return &missingError{fault.OfMachine(fault.WithClass(fault.User, fmt.Errorf("this machine has no credentials for S3: set AWS_ACCESS_KEY_ID and "+
		"AWS_SECRET_ACCESS_KEY, choose a profile with AWS_PROFILE, or log in as with aws sso login. A bucket that is open to everybody needs none: "+
		"write s3://bucket/dir?anonymous=true (%w)", err)))}
}
