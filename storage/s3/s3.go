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
//   - requester_pays: true to accept the charges of a bucket with Requester Pays
//   - piece_mib: the size of all chunks of an upload, from 5 to 4096 MiB; an object has at most 10,000
//   - encryption: s3, kms or dsse-kms, to encrypt new objects otherwise than by the bucket's default
//   - kms_key: the ID or ARN of the KMS key for new objects
//
// Files are uploaded in chunks of 8 MiB, which grow after 54 GiB. Chunks take up to an eighth of the process's memory,
// and spill to temporary files beyond that. To add a CRC32 to uploads, set
// AWS_REQUEST_CHECKSUM_CALCULATION=when_supported, on a cluster for the workers. Unlike in AWS's tools, the default is
// when_required, because many compatible stores reject these checksums.
//
// # Kinds of buckets
//
//   - A directory bucket (Express One Zone) needs the region, and the permission s3express:CreateSession.
//   - Cloudflare R2 needs chunks of equal size, so they don't grow there: set piece_mib for files above 78 GiB.
//   - A table bucket (S3 Tables) allows neither listing nor deleting. Use it through its Iceberg catalog.
//   - Object Lock needs no option. Uploads carry Content-MD5 once the bucket demands it.
//
// # Compatible stores
//
// Unless the endpoint is that of AWS, Google, Azure or Cloudflare R2, a job probes the conditional writes of each
// output's bucket. The probe writes and deletes three small objects probe-* in the output's _temporary/ or the table's
// _fletch/. It does not test If-Match on deletes and on missing objects, which MinIO ignores. A job that creates an
// Iceberg table learns its store from the catalog, so the empty table exists when the job is refused.
//
// The option single_writer=true, which all stores take, allows appends and tables where conditions are ignored. Fletch
// then checks each condition with a request of its own, and reads its commit back. A commit that is overwritten after
// that is lost without an error. The job fails if one of its parts is missing or, unless it appends, if another job's
// parts are there: remove the output, and write it again. In a table, Fletch deletes no data file and no
// _fletch/state-*, because a late commit may name them.
//
// Long listings fetch later pages speculatively, which adds up to 50% plus 16 requests. A store that lists in byte
// order must treat start-after as a position in that order. Other stores and directory buckets are listed
// sequentially.
package s3

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/logging"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"fletch/fault"
	"fletch/internal/base/auth/catalogcreds"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/transport"
)

func init() {
	object.Register("s3", func(ctx context.Context, bucket string, options url.Values) (object.Client, error) {
		return open(ctx, bucket, options)
	}, "endpoint", "region", "path_style", "profile", "anonymous", "requester_pays", "piece_mib", "encryption", "kms_key", catalogcreds.Option)
	catalogcreds.SignV4 = signV4
}

// defaultRegion answers requests for buckets of all regions: it says where they are.
const defaultRegion = "us-east-1"

// knownHost matches the endpoints that need no probe: those of S3 itself, but not of other servers in AWS, and R2's.
// R2 documents its conditional writes, and allows an object only one write a second, which would delay each job.
var knownHost = regexp.MustCompile(`(?i)(^|\.)(s3[a-z0-9-]*(\.dualstack)?(\.[a-z0-9-]+)?(\.vpce)?\.amazonaws\.com(\.cn)?|` +
	`r2\.cloudflarestorage\.com)$`)

func open(ctx context.Context, bucket string, options url.Values) (*client, error) {
	byPath, wrongStyle := flag(options, "path_style", true)
	anonymous, wrongAnonymous := flag(options, "anonymous", false)
	pays, wrongPays := flag(options, "requester_pays", false)
	if err := cmp.Or(wrongStyle, wrongAnonymous, wrongPays); err != nil {
		return nil, err
	}
	if anonymous && pays {
		return nil, fault.Permanentf("requester_pays=true needs credentials, whose account pays: leave out anonymous=true")
	}
	settings, err := loadSettings(ctx, options.Get("profile"))
	if err != nil {
		return nil, err
	}
	c := &client{
		bucket: bucket, directory: isDirectoryBucket(bucket), anonymous: anonymous, pays: pays, vendedKey: options.Get(catalogcreds.Option),
		credentials: aws.NewCredentialsCache(credentials{options.Get("profile")}), http: transport.New("s3", trusted(settings)),
	}
	if anonymous {
		c.credentials = aws.NewCredentialsCache(aws.AnonymousCredentials{})
	}
	c.region.Store(cmp.Or(options.Get("region"), settings.Region))
	endpoint := ""
	c.s3 = s3.NewFromConfig(settings, func(o *s3.Options) {
		o.Credentials = c.credentials
		if c.vendedKey != "" {
			o.Credentials, o.HTTPSignerV4 = aws.CredentialsProviderFunc(vendedCredentials), uncachedSigner{}
		}
		o.HTTPClient = c
		o.Retryer, o.RetryMaxAttempts = aws.NopRetryer{}, 0 // package retry does that for all stores
		o.ContinueHeaderThresholdBytes = -1                 // asking before each chunk would cost a round trip
		o.RequestChecksumCalculation = checksumSetting(settings)
		o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
		if endpoint = cmp.Or(options.Get("endpoint"), aws.ToString(o.BaseEndpoint)); endpoint != "" {
			o.BaseEndpoint = &endpoint
		}
		o.UsePathStyle = byPath && (endpoint != "" || options.Has("path_style"))
		o.EndpointResolverV2 = &regional{o.EndpointResolverV2, c}
		if pays {
			o.APIOptions = append(o.APIOptions, smithyhttp.SetHeaderValue("X-Amz-Request-Payer", "requester"))
		}
	})
	if endpoint != "" {
		u, err := url.Parse(endpoint)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil {
			shown := endpoint[strings.LastIndexByte(endpoint, '@')+1:] // what is before it may be a password
			return nil, fault.Permanentf("the endpoint %q, from an option, AWS_ENDPOINT_URL or the profile, is not the URL of a "+
				"store: give one like https://store.example.com:9000, without credentials", shown)
		}
		c.endpoint, c.thirdParty = endpoint, !knownHost.MatchString(u.Hostname())
	}
	if c.encryption, err = encryptionOf(options); err != nil {
		return nil, err
	}
	if c.chunkBytes, err = chunkBytes(options.Get("piece_mib"), endpoint); err != nil {
		return nil, err
	}
	return c, nil
}

// loadSettings reads the environment and the files of AWS's tools.
func loadSettings(ctx context.Context, profile string) (aws.Config, error) {
	settings, err := config.LoadDefaultConfig(ctx, config.WithSharedConfigProfile(profile),
		config.WithDefaultRegion(defaultRegion), config.WithLogger(logging.Nop{}))
	return settings, missing(err)
}

// flag returns an option that is true or false.
func flag(options url.Values, name string, unset bool) (bool, error) {
	is, err := strconv.ParseBool(cmp.Or(options.Get(name), strconv.FormatBool(unset)))
	if err != nil {
		return false, fault.Permanentf("the option %s is %q: give true or false", name, options.Get(name))
	}
	return is, nil
}

// r2ChunkMiB is the default size of the chunks in Cloudflare's R2, which refuses chunks of different sizes.
const r2ChunkMiB = 8

// chunkBytes returns the size that all chunks must have, or 0. option is the value of piece_mib.
func chunkBytes(option, endpoint string) (int, error) {
	if option == "" {
		if u, err := url.Parse(endpoint); err == nil && strings.HasSuffix(strings.ToLower(u.Hostname()), ".r2.cloudflarestorage.com") {
			return r2ChunkMiB << 20, nil
		}
		return 0, nil
	}
	mib, err := strconv.Atoi(option)
	if err != nil || mib < object.MinChunk>>20 || mib > 4096 {
		return 0, fault.Permanentf("the option piece_mib is %q: give a number from 5 to 4096", option)
	}
	return mib << 20, nil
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
