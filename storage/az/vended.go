package az

import (
	"errors"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"

	"fletch/internal/base/auth/catalogcreds"
)

// vendedSAS adds the SAS token that client.do has chosen to a request.
type vendedSAS struct{}

// Do implements policy.Policy.
func (vendedSAS) Do(r *policy.Request) (*http.Response, error) {
	u := r.Raw().URL
	u.RawQuery = strings.TrimPrefix(u.RawQuery+"&"+catalogcreds.In(r.Raw().Context()).Token, "&")
	return r.Next()
}

// isRefusal reports whether new credentials may help.
func isRefusal(err error) bool {
	e, ok := errors.AsType[*azcore.ResponseError](err)
	return ok && (e.StatusCode == http.StatusForbidden || e.StatusCode == http.StatusUnauthorized)
}
