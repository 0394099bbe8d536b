package s3

import (
	"bytes"
	"context"
	"encoding/xml"
	"io"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	smithyendpoints "github.com/aws/smithy-go/endpoints"
)

// regional sends requests to the region in which the bucket is, as far as the client knows.
type regional struct {
	s3.EndpointResolverV2
	client *client
}

// ResolveEndpoint implements s3.EndpointResolverV2.
func (r *regional) ResolveEndpoint(ctx context.Context, p s3.EndpointParameters) (smithyendpoints.Endpoint, error) {
	region := r.client.region.Load().(string)
	p.Region = &region
	return r.EndpointResolverV2.ResolveEndpoint(ctx, p)
}

// regionHeader names the bucket's region in most answers to requests that went to another one.
const regionHeader = "X-Amz-Bucket-Region"

// nameRegion adds regionHeader to a response that rejects the region. Some responses name the region only in their body.
func nameRegion(response *http.Response) error {
	if response.StatusCode != http.StatusBadRequest && response.StatusCode/100 != 3 || response.Header.Get(regionHeader) != "" {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, 64<<10))
	if err != nil {
		return err
	}
	response.Body = struct {
		io.Reader
		io.Closer
	}{bytes.NewReader(text), response.Body}
	var refusal struct{ Region string }
	if xml.Unmarshal(text, &refusal) == nil {
		response.Header.Set(regionHeader, refusal.Region)
	}
	return nil
}
