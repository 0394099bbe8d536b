// Command upload puts a file into the bucket of an S3 server, through its protocol, so that the server stores each object's
// metadata. The environment names the server and its keys, as for AWS's tools:
//
//	upload FILE BUCKET KEY           as one object
//	upload DIR BUCKET DIR/           each file of a directory as one object
//	upload FILE BUCKET DIR/ PIECES   cut at the ends of lines into about as many objects, 1000 in each directory below DIR/
package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sync/errgroup"
)

func main() {
	log.SetFlags(0)
	if err := run(context.Background(), os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, args []string) (err error) {
	if len(args) != 3 && len(args) != 4 {
		return errors.New("upload: name a file, a bucket, a key, and perhaps a number of pieces")
	}
	file, err := os.Open(args[0])
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	to := target{newClient(), args[1]}
	if len(args) == 3 && strings.HasSuffix(args[2], "/") {
		return to.putFiles(ctx, args[2], file)
	}
	if len(args) == 3 {
		return to.put(ctx, args[2], file)
	}
	pieces, err := strconv.ParseInt(args[3], 10, 64)
	if err != nil || pieces < 1 {
		return fmt.Errorf("upload: %q is not a number of pieces", args[3])
	}
	return to.putPieces(ctx, args[2], file, pieces)
}

// newClient returns a client with the keys of the environment. It uses no other source of credentials.
func newClient() *s3.Client {
	return s3.New(s3.Options{
		BaseEndpoint: aws.String(os.Getenv("AWS_ENDPOINT_URL")),
		Region:       os.Getenv("AWS_REGION"),
		UsePathStyle: true,
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: os.Getenv("AWS_ACCESS_KEY_ID"), SecretAccessKey: os.Getenv("AWS_SECRET_ACCESS_KEY")}, nil
		}),
		RequestChecksumCalculation: aws.RequestChecksumCalculationWhenRequired,
	})
}

type target struct {
	client *s3.Client
	bucket string
}

func (t target) put(ctx context.Context, key string, content io.ReadSeeker) error {
	_, err := t.client.PutObject(ctx, &s3.PutObjectInput{Bucket: &t.bucket, Key: &key, Body: content})
	return err
}

func (t target) putFiles(ctx context.Context, dir string, from *os.File) error {
	names, err := from.Readdirnames(0)
	if err != nil {
		return err
	}
	for _, name := range names {
		file, err := os.Open(filepath.Join(from.Name(), name))
		if err != nil {
			return err
		}
		if err := errors.Join(t.put(ctx, dir+name, file), file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// parallel is how many objects are sent at the same time.
const parallel = 16

// putPieces cuts a file into pieces of the same size, each continued to the end of its last line.
func (t target) putPieces(ctx context.Context, dir string, file *os.File, pieces int64) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(parallel)
	lines := bufio.NewReader(file)
	for i := 0; ctx.Err() == nil; i++ {
		piece := make([]byte, max(1, info.Size()/pieces))
		n, err := io.ReadFull(lines, piece)
		if errors.Is(err, io.EOF) {
			break
		}
		rest, restErr := lines.ReadBytes('\n')
		if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) || restErr != nil && !errors.Is(restErr, io.EOF) {
			return errors.Join(err, restErr, g.Wait())
		}
		g.Go(func() error {
			return t.put(ctx, fmt.Sprintf("%s%04d/%03d.txt", dir, i/1000, i%1000), bytes.NewReader(append(piece[:n], rest...)))
		})
	}
	return g.Wait()
}
