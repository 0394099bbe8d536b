package s3

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
)

// credentials finds credentials as AWS's tools do. Each time it reads the files and the environment again, so that a process which runs for
// long notices that somebody has logged in again.
type credentials struct{ profile string }

// Retrieve implements aws.CredentialsProvider.
func (c credentials) Retrieve(ctx context.Context) (aws.Credentials, error) {
	settings, err := loadSettings(ctx, c.profile)
	if err != nil {
		return aws.Credentials{}, err
	}
	found, err := settings.Credentials.Retrieve(ctx)
	return found, missing(err)
}
