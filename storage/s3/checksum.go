package s3

import (
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
)

// checksumSetting returns what AWS_REQUEST_CHECKSUM_CALCULATION or the profile asks for. The default differs from the SDK's, because many
// compatible stores refuse the checksums that AWS's own can do without.
func checksumSetting(settings aws.Config) aws.RequestChecksumCalculation {
	var variable, profile aws.RequestChecksumCalculation
	for _, source := range settings.ConfigSources {
		switch s := source.(type) {
		case config.EnvConfig:
			variable = s.RequestChecksumCalculation
		case config.SharedConfig:
			profile = s.RequestChecksumCalculation
		}
	}
	return cmp.Or(variable, profile, aws.RequestChecksumCalculationWhenRequired)
}

// upload calls try to send content. A bucket with Object Lock refuses that without a checksum. Then try gets one for the header Content-MD5, as
// do all later ones. Unlike the newer checksums, this one is known to all stores and does not concern the process that completes an upload.
func (c *client) upload(ctx context.Context, key string, content []byte, try func(ctx context.Context, sum *string) error) error {
	if !c.needsMD5.Load() {
		err := c.call(ctx, "s3:PutObject", key, func(ctx context.Context) error { return try(ctx, nil) })
		if code := code(err); c.directory || code != "InvalidRequest" && code != "MissingContentMD5" {
			return err
		}
	}
	sum := md5.Sum(content)
	text := base64.StdEncoding.EncodeToString(sum[:])
	err := c.call(ctx, "s3:PutObject", key, func(ctx context.Context) error { return try(ctx, &text) })
	if err == nil {
		c.needsMD5.Store(true)
	}
	return err
}
