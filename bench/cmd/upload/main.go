// Command upload puts the files of a directory into the bucket of an S3 server, through its protocol, so that the
// server stores each object's metadata. The environment names the server and its keys, as for AWS's tools:
//
//	upload DIR BUCKET PREFIX
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 4 {
		log.Fatal("upload: name a directory, a bucket and a prefix")
	}
	if err := upload(context.Background(), os.Args[1], os.Args[2], os.Args[3]); err != nil {
		log.Fatal(err)
	}
}

func upload(ctx context.Context, dir, bucket, prefix string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	client := newClient()
	for _, entry := range entries {
		file, err := os.Open(filepath.Join(dir, entry.Name()))
		if err != nil {
			return err
		}
		_, err = client.PutObject(ctx, &s3.PutObjectInput{Bucket: &bucket, Key: new(prefix + entry.Name()), Body: file})
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// newClient returns a client with the keys of the environment. It uses no other source of credentials.
func newClient() *s3.Client {
	keys := aws.Credentials{
		AccessKeyID:     os.Getenv("AWS_ACCESS_KEY_ID"),
		SecretAccessKey: os.Getenv("AWS_SECRET_ACCESS_KEY"),
	}
	return s3.New(s3.Options{
		BaseEndpoint: aws.String(os.Getenv("AWS_ENDPOINT_URL")),
		Region:       os.Getenv("AWS_REGION"),
		UsePathStyle: true,
		Credentials:  aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return keys, nil }),

		RequestChecksumCalculation: aws.RequestChecksumCalculationWhenRequired,
	})
}
