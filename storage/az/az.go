// Package az lets jobs read from and write to Azure Blob Storage, as in az://container/dir. Import it for its side effect:
//
//	import _ "fletch/storage/az"
//
// The storage account is that of AZURE_STORAGE_ACCOUNT or AZURE_STORAGE_CONNECTION_STRING, or it is named at the end of an input or output, as in
// az://container/dir?account=NAME. Another endpoint than Azure's is named there too: ?endpoint=http://127.0.0.1:10000/devstoreaccount1.
//
// Credentials are found as by Azure's tools: the connection string, AZURE_STORAGE_KEY, AZURE_STORAGE_SAS_TOKEN, or else what azidentity finds: a
// service principal in the environment, a workload identity, the machine's managed identity, or the user of az login. These need the role Storage
// Blob Data Reader for inputs, and Storage Blob Data Contributor for outputs.
//
// Incomplete uploads cost money until Azure deletes them, after a week. Listings are sequential, unlike long ones
// on S3.
package az

import (
	"context"
	"net/http"
	"net/url"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"fletch/internal/base/auth/catalogcreds"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/transport"
)

func init() { object.Register("az", open, "account", "endpoint", catalogcreds.Option) }

// web sends the requests of this package.
var web = &http.Client{Transport: transport.New("az", nil)}

func open(_ context.Context, bucket string, options url.Values) (object.Client, error) {
	a, err := accountOf(options)
	if err != nil {
		return nil, err
	}
	a.vendedKey = options.Get(catalogcreds.Option)
	return newClient(a, bucket, web)
}

// client is an object.Client for a container.
type client struct {
	account
	name      string // of the container
	container *container.Client
	pageKeys  int32 // how many keys a page of a listing has
}

func newClient(a account, name string, web *http.Client) (*client, error) {
	c := &client{account: a, name: name, pageKeys: 5000} // as many as Azure gives at once
	options := &container.ClientOptions{ClientOptions: azcore.ClientOptions{
		Transport: web,
		Retry:     policy.RetryOptions{MaxRetries: -1}, // see client.do
	}}
	var err error
	c.container, err = a.open(name, options)
	return c, err
}
