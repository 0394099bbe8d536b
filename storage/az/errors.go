package az

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/bloberror"

	"fletch/fault"
	"fletch/internal/base/auth/catalogcreds"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/object/transport"
)

// right is the permission that a request needs.
type right struct{ verb, role, letters string }

var (
	toList   = right{"list", "Storage Blob Data Reader", "l"}
	toRead   = right{"read", "Storage Blob Data Reader", "r"}
	toWrite  = right{"write", "Storage Blob Data Contributor", "cw"}
	toDelete = right{"delete", "Storage Blob Data Contributor", "d"}
)

// do sends a request for a key, and retries transient failures.
func (c *client) do(ctx context.Context, need right, key string, request func(context.Context) error) error {
	return retry.Do(ctx, "az://"+c.name, func(ctx context.Context) error {
		err := catalogcreds.Use(ctx, c.vendedKey, "az://"+c.name+"/"+key, request, isRefusal)
		switch {
		case err == nil, errors.Is(err, object.ErrNotFound), errors.Is(err, object.ErrChanged):
			return err
		case ctx.Err() != nil:
			return context.Cause(ctx)
		}
		return c.explain(need, key, err)
	})
}

// explain says what went wrong and what to do. It repeats nothing that could contain a key, a token or a signature: neither a request's URL
// nor the store's explanation.
func (c *client) explain(need right, key string, err error) error {
	where := fmt.Sprintf("%s az://%s/%s in the storage account %s", need.verb, c.name, key, c.account.name)
	if _, ok := errors.AsType[*catalogcreds.Error](err); ok {
		return fmt.Errorf("%s: %w", where, err)
	}
	if answer, ok := errors.AsType[*azcore.ResponseError](err); ok {
		return c.answered(where, need, answer)
	}
	if identity, ok := errors.AsType[interface {
		error
		NonRetriable() // azcore's mark of errors that azidentity returns
	}](err); ok {
		return fault.OfMachine(fault.WithClass(fault.User, fmt.Errorf("%s: this machine has no valid credentials for Azure: set AZURE_STORAGE_KEY or "+
			"AZURE_STORAGE_SAS_TOKEN, give the machine an identity, or run az login: %s", where, strings.Join(strings.Fields(identity.Error()), " "))))
	}
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err
	}
	if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.IsNotFound {
		return fault.OfMachine(fault.WithClass(fault.User, fmt.Errorf("%s: there is no host %s: check the account's name", where, dns.Name)))
	}
	return transport.Connection(fmt.Errorf("%s: can't reach %s: %w", where, c.endpoint, err))
}

func (c *client) answered(where string, need right, answer *azcore.ResponseError) error {
	code := bloberror.Code(answer.ErrorCode)
	switch code {
	case bloberror.ContainerNotFound:
		return fault.Permanentf("%s: this container does not exist: check both names, or create it: az storage container create --account-name %s --name %s",
			where, c.account.name, c.name)
	case bloberror.BlobNotFound:
		return notFound(where)
	case bloberror.ConditionNotMet, bloberror.BlobAlreadyExists, bloberror.UnauthorizedBlobOverwrite:
		return fmt.Errorf("%s: %w", where, object.ErrChanged)
	case bloberror.BlobArchived, bloberror.BlobBeingRehydrated:
		return fault.Permanentf("%s: it is archived: move it to the access tier Hot or Cool first, which takes some hours", where)
	}
	status := answer.StatusCode
	switch {
	case status == http.StatusForbidden || status == http.StatusUnauthorized:
		return fault.WithClass(fault.User, fmt.Errorf("%s: Azure refuses (%s): %s", where, answer.ErrorCode, c.refusal(need, code, answer.RawResponse.Header)))
	case transport.IsTransientStatus(status):
		return retry.Transient(fmt.Errorf("%s: Azure answers %s (%s)", where, answer.RawResponse.Status, answer.ErrorCode), transport.RetryAfter(answer.RawResponse.Header))
	}
	return fault.Permanentf("%s: Azure answers %s (%s)", where, answer.RawResponse.Status, answer.ErrorCode)
}

// clockSkew is how far a machine's clock may be off for Azure.
const clockSkew = 15 * time.Minute

// refusal says which right or setting is missing.
func (c *client) refusal(need right, code bloberror.Code, answer http.Header) string {
	if now, err := http.ParseTime(answer.Get("Date")); err == nil && time.Since(now).Abs() > clockSkew {
		return fmt.Sprintf("the clock of this machine is off by %v: set it", time.Since(now).Round(time.Minute))
	}
	known := code == bloberror.AuthenticationFailed || code == bloberror.InvalidAuthenticationInfo || code == bloberror.NoAuthenticationInformation
	switch {
	case c.key != "" && known:
		return "the key in AZURE_STORAGE_KEY or AZURE_STORAGE_CONNECTION_STRING is not that of the account: copy it again from the account's page Access keys"
	case c.key != "":
		return "the account may refuse keys or this machine: see its pages Configuration and Networking. Or the key is that of another account"
	case c.sas != "":
		if ends, ok := expiry(c.sas); ok && time.Now().After(ends) {
			return fmt.Sprintf("the SAS token has expired on %s: make a new one", ends.Format(time.DateTime+" MST"))
		}
		return fmt.Sprintf("the SAS token may not %s blobs here: make one for this account with the permissions %s", need.verb, need.letters)
	case known:
		return "the identity of this machine is not one of the account's tenant: set AZURE_TENANT_ID, or run az login --tenant"
	}
	return fmt.Sprintf("give the identity of this machine the role %s for the container or the account. This takes some minutes. "+
		"If it has the role, see the account's page Networking", need.role)
}

// expiry returns when a SAS token ends.
func expiry(sas string) (time.Time, bool) {
	values, err := url.ParseQuery(sas)
	if err != nil {
		return time.Time{}, false
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z", time.DateOnly} {
		if t, err := time.Parse(layout, values.Get("se")); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

func notFound(what string) error { return fmt.Errorf("%s: %w", what, object.ErrNotFound) }
