// Package gs lets jobs read from and write to Google Cloud Storage, as in gs://bucket/dir. Import it for its side effect:
//
//	import _ "fletch/storage/gs"
//
// Credentials are found as by Google's tools: the file that GOOGLE_APPLICATION_CREDENTIALS names, that of gcloud auth application-default
// login, or the machine's service account. gs://bucket/dir?anonymous=true reads a public bucket without credentials. If
// STORAGE_EMULATOR_HOST is set, requests go there, without credentials. gs://bucket/dir?billing_project=ID names the project that pays
// for the requests to a bucket with Requester Pays.
//
// Objects are read and listed by the store's JSON API, and uploaded in chunks by its XML API, which is the only one that keeps them invisible
// until they are complete. Incomplete uploads cost money until a lifecycle rule of the bucket deletes them (AbortIncompleteMultipartUpload).
//
// The option billing_project needs the permission serviceusage.services.use on that project. By default, the quota
// project of the credentials pays, if they have one.
package gs

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"

	"fletch/fault"
	"fletch/internal/base/auth/catalogcreds"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/transport"
)

func init() { object.Register("gs", open, "anonymous", "billing_project", catalogcreds.Option) }

// client is an object.Client for one bucket.
type client struct {
	bucket      string
	endpoint    string // without a slash at the end
	http        *http.Client
	credentials *credentials // nil: none of this process are sent
	vendedKey   string       // if set, a catalog's credentials are sent
	// billingProject pays for the requests. Empty: the project of the credentials, or the bucket's owner.
	billingProject string
}

// defaultEndpoint is the endpoint of all buckets.
const defaultEndpoint = "https://storage.googleapis.com"

// projectForm matches the ID of a project, which may begin with a domain, or nothing.
var projectForm = regexp.MustCompile(`^[A-Za-z0-9.:_-]*$`)

func open(_ context.Context, bucket string, options url.Values) (object.Client, error) {
	c := &client{bucket: bucket, endpoint: defaultEndpoint, http: &http.Client{Transport: transport.New("gs", nil)}}
	c.billingProject, c.vendedKey = options.Get("billing_project"), options.Get(catalogcreds.Option)
	if !projectForm.MatchString(c.billingProject) {
		return nil, fault.Permanentf("billing_project=%q: give the ID or the number of a project", c.billingProject)
	}
	anonymous, err := strconv.ParseBool(cmp.Or(options.Get("anonymous"), "false"))
	if err != nil {
		return nil, fault.Permanentf("anonymous=%s: write anonymous=true, or leave it out", options.Get("anonymous"))
	}
	if host := os.Getenv("STORAGE_EMULATOR_HOST"); host != "" {
		if !strings.Contains(host, "://") {
			host = "http://" + host
		}
		c.endpoint = strings.TrimRight(host, "/")
	} else if !anonymous && c.vendedKey == "" {
		c.credentials = new(credentials)
	}
	return c, nil
}
