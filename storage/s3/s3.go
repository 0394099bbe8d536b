// Package s3 reads and writes the objects of S3 and of stores that speak its protocol: s3://bucket/dir. It finds credentials, regions, profiles
// and endpoints as AWS's own tools do. Import it for its side effect:
//
//	import _ "fletch/storage/s3"
//
// Options at the end of a name override the environment, as in s3://bucket/dir?endpoint=http://127.0.0.1:7070&region=eu-west-1:
//
//   - endpoint: the URL of the store
//   - region: the region of the bucket; it is rarely needed, because stores correct a wrong one
//   - path_style: true if the bucket's name belongs to the path of a URL, false if it belongs to the host; by default true with an endpoint
//   - profile: a profile of the files that AWS's tools read
//   - anonymous: true to use no credentials, for a bucket that is open to everybody
package s3

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/logging"

	"fletch/fault"
	"fletch/storage/object"
	"fletch/storage/object/transport"
)

func init() {
	object.Register("s3", func(ctx context.Context, bucket string, options url.Values) (object.Client, error) {
		return open(ctx, bucket, options)
	}, "endpoint", "region", "path_style", "profile", "anonymous")
}

// defaultRegion answers requests for buckets of all regions: it says where they are.
const defaultRegion = "us-east-1"

func open(ctx context.Context, bucket string, options url.Values) (*client, error) {
	byPath, err := strconv.ParseBool(cmp.Or(options.Get("path_style"), "true"))
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, fmt.Errorf("the option path_style is %q: give true or false", options.Get("path_style")))
	}
	anonymous, err := strconv.ParseBool(cmp.Or(options.Get("anonymous"), "false"))
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, fmt.Errorf("the option anonymous is %q: give true or false", options.Get("anonymous")))
	}
	load := func(ctx context.Context) (aws.Config, error) {
		settings, err := config.LoadDefaultConfig(ctx, config.WithSharedConfigProfile(options.Get("profile")),
			config.WithDefaultRegion(defaultRegion), config.WithLogger(logging.Nop{}))
		return settings, missing(err)
	}
	settings, err := load(ctx)
	if err != nil {
		return nil, err
	}
	c := &client{bucket: bucket, anonymous: anonymous, credentials: aws.NewCredentialsCache(&credentials{load: load}), http: transport.New("s3", trusted(settings))}
	if anonymous {
		c.credentials = aws.NewCredentialsCache(aws.AnonymousCredentials{})
	}
	c.region.Store(cmp.Or(options.Get("region"), settings.Region))
	endpoint := ""
	c.s3 = s3.NewFromConfig(settings, func(o *s3.Options) {
		o.Credentials = c.credentials
		o.HTTPClient = c
		o.Retryer, o.RetryMaxAttempts = aws.NopRetryer{}, 0 // package retry does that for all stores
		o.ContinueHeaderThresholdBytes = -1                 // asking before each piece would cost a round trip
		// Many compatible stores refuse the checksums that AWS's own can do without.
		o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
		o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
		if endpoint = cmp.Or(options.Get("endpoint"), aws.ToString(o.BaseEndpoint)); endpoint != "" {
			o.BaseEndpoint = &endpoint
		}
		o.UsePathStyle = byPath && (endpoint != "" || options.Has("path_style"))
		o.EndpointResolverV2 = &regional{o.EndpointResolverV2, c}
	})
	if endpoint != "" {
		u, err := url.Parse(endpoint)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil {
			shown := endpoint[strings.LastIndexByte(endpoint, '@')+1:] // what is before it may be a password
			return nil, fault.WithClass(fault.Permanent, fmt.Errorf("the endpoint %q, from an option, AWS_ENDPOINT_URL or the profile, is not the URL of a "+
				"store: give one like https://store.example.com:9000, without credentials", shown))
		}
		c.endpoint = endpoint
	}
	return c, nil
}

// trusted returns the certificates that AWS_CA_BUNDLE or the profile names. Without them, those of the system count.
func trusted(settings aws.Config) *tls.Config {
	if h, ok := settings.HTTPClient.(*awshttp.BuildableClient); ok {
		return h.GetTransport().TLSClientConfig
	}
	return nil
}

// Do sends a request for the SDK. It follows no redirects, because the signature is valid for one host.
func (c *client) Do(r *http.Request) (*http.Response, error) {
	response, err := c.http.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if err := nameRegion(response); err != nil {
		return nil, errors.Join(err, response.Body.Close())
	}
	return response, nil
}
