// Package storage lets a program read files in a format of its own, or from a service of its own. A format's reader
// opens the files of its split with OpenRange. A Provider gives a URL scheme to the inputs of every format.
//
// A name without a scheme is a path in the local file system, and so is a file:// URL. A blank import of package s3,
// gs, az or https adds the scheme of that store, like a database driver.
//
// # A job's own credentials
//
// If a job's variables and secrets include credentials for a store, its tasks, steps and subprocesses inherit none for
// that store from the worker or, under fletch run, from the shell. Incomplete credentials fail the job. A variable with
// the same value as the inherited one does not count. These are credentials:
//
//   - for S3, a key ID, secret key or session token, AWS_PROFILE, AWS_WEB_IDENTITY_TOKEN_FILE,
//     AWS_CONTAINER_CREDENTIALS_*_URI, AWS_SHARED_CREDENTIALS_FILE and AWS_CONFIG_FILE
//   - for Google, GOOGLE_APPLICATION_CREDENTIALS and CLOUDSDK_CONFIG
//   - for Azure, a connection string, key or SAS token, a client secret, certificate, password or federated token,
//     IDENTITY_ENDPOINT and MSI_ENDPOINT
//
// The region, the endpoint, certificates, and Azure's account and tenant are still inherited. The settings of the
// profile that the worker's AWS_PROFILE names are not, so set AWS_ENDPOINT_URL on workers that use an S3-compatible
// store.
//
// A job can select one of the worker's identities by name. AWS_PROFILE alone names a profile in the worker's files,
// AWS_ROLE_ARN alone uses the worker's web identity, and AZURE_CLIENT_ID alone its workload or managed identity. A job
// with its own AWS config file, credentials file or container credentials ignores the worker's ~/.aws.
//
// Secrets that would be sent verbatim to another server are withheld: the web identity if the job redirects STS
// (AWS_ENDPOINT_URL does, AWS_ENDPOINT_URL_S3 does not), Azure's client secret if it sets AZURE_AUTHORITY_HOST, and the
// key and SAS token if it names another AZURE_STORAGE_ACCOUNT.
//
// # Slow and failing stores
//
// An endpoint that has never answered is reported within 20 seconds. A read that is unanswered for a second, and for 8
// times the usual latency, is sent again, and so is the rest of a stalled download. That adds at most 16 requests, plus
// one per 20 reads. After 429 or 503, the process halves its concurrency for that bucket, down to 8, and raises it as
// requests succeed. S3 and Google get 15 minutes to complete an upload.
//
// If a store returns errors such as 503 while a cluster lists the inputs, the job is accepted with a warning. If the
// store is unreachable, or with --resume, fletch submit waits for the listing, even with --detach.
package storage

import (
	"context"
	"io"

	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// If a job fails while it publishes, its error wraps one of these, unless it has certainly published nothing. To run
// such a job again could append its records twice.
var (
	// ErrPublished means that readers see an output, but something has failed after its commit.
	ErrPublished = publish.ErrPublished
	// ErrMaybePublished means that the job can't tell whether an output is published.
	ErrMaybePublished = publish.ErrMaybePublished
)

// Info names one input file.
type Info struct {
	Name string // as Provider.Open takes it
	Size int64  // in bytes
}

// File is an open input file. Several goroutines may read it at once. Its opener closes it.
type File interface {
	io.ReaderAt
	io.Closer
	// Size is the number of bytes when the file was opened.
	Size() int64
}

// OpenRange opens the file of r. It refuses a file that was truncated or replaced after it was listed, because its
// ranges would no longer hold the same records. The file may have grown, because ranges hold only records that began
// before its listed end. If the file changes after it was opened, Close returns an error.
func OpenRange(ctx context.Context, r plan.FileRange) (File, error) {
	return provider.OpenRange(ctx, r)
}

// Provider reads one kind of storage. Names include their scheme. Several goroutines may call its methods at once.
type Provider interface {
	// List returns the regular files that pattern names: one file, all files below a directory, or the matches of a
	// glob. If there are none, it returns an error that names the pattern.
	List(ctx context.Context, pattern string) ([]Info, error)
	// Open opens one file that List returned.
	Open(ctx context.Context, name string) (File, error)
}

// Register makes names that begin with scheme:// readable through p. It panics if the scheme is already registered,
// because two packages in one program must not claim the same scheme.
func Register(scheme string, p Provider) { provider.Register(scheme, registered{p}) }

// registered adapts a user's Provider to the types of package provider.
type registered struct{ user Provider }

func (r registered) List(ctx context.Context, pattern string) ([]provider.Info, error) {
	files, err := r.user.List(ctx, pattern)
	infos := make([]provider.Info, len(files))
	for i, f := range files {
		infos[i] = provider.Info(f)
	}
	return infos, err
}

func (r registered) Open(ctx context.Context, name string) (provider.File, error) {
	return r.user.Open(ctx, name)
}
