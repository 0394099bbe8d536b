package s3

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"fletch/internal/base/auth/catalogcreds"
)

// vendedCredentials gives the SDK the credentials that call has chosen. They depend on the object, so the SDK must not cache them.
func vendedCredentials(ctx context.Context) (aws.Credentials, error) {
	c := catalogcreds.In(ctx)
	return aws.Credentials{AccessKeyID: c.KeyID, SecretAccessKey: c.Secret, SessionToken: c.Token}, nil
}

// uncachedSigner notices a new secret for the same key ID. The SDK's signer would use the old one until midnight.
type uncachedSigner struct{}

// SignHTTP implements s3.HTTPSignerV4.
func (uncachedSigner) SignHTTP(ctx context.Context, key aws.Credentials, r *http.Request, hash, service, region string, at time.Time, options ...func(*v4.SignerOptions)) error {
	return v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true }).SignHTTP(ctx, key, r, hash, service, region, at, options...)
}

// isRefusal reports whether new credentials may help.
func isRefusal(err error) bool {
	code := code(err)
	return expired[code] || refused[code] || code == "AccessDenied"
}

// signV4 is catalogcreds.SignV4.
func signV4(r *http.Request, body []byte, service, region string) error {
	settings, err := loadSettings(r.Context(), "")
	if err != nil {
		return err
	}
	own, err := settings.Credentials.Retrieve(r.Context())
	if err != nil {
		return missing(err)
	}
	hash := fmt.Sprintf("%x", sha256.Sum256(body))
	r.Header.Set("X-Amz-Content-Sha256", hash)
	return v4.NewSigner().SignHTTP(r.Context(), own, r, hash, service, cmp.Or(region, settings.Region), time.Now())
}
