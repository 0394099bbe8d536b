package s3

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"fletch/internal/base/files/object"
)

// isDirectoryBucket reports whether a name is that of a directory bucket (S3 Express One Zone), or of an access point to one. S3 reserves these
// suffixes. Such a bucket lists only prefixes that end in a slash, in no order, and can't begin after a key.
func isDirectoryBucket(name string) bool {
	return strings.HasSuffix(name, "--x-s3") || strings.HasSuffix(name, "--xa-s3")
}

// directoryOf returns the longest part of a prefix that a directory bucket can list.
func directoryOf(prefix string) string { return prefix[:strings.LastIndexByte(prefix, '/')+1] }

// listSorted returns the objects of a directory bucket whose keys begin with prefix, as one page.
func (c *client) listSorted(ctx context.Context, prefix string, from object.Cursor) (object.Page, error) {
	l := unorderedListing{client: c, prefix: prefix, enough: cmp.Or(from.Enough, math.MaxInt)}
	var delimiter *string
	if directoryOf(prefix) != prefix { // list one level, so that the other directories in it cost nothing
		delimiter = aws.String("/")
	}
	if err := l.read(ctx, directoryOf(prefix), delimiter); err != nil {
		return object.Page{}, err
	}
	all := l.Objects
	slices.SortFunc(all, func(a, b object.Object) int { return strings.Compare(a.Key, b.Key) })
	all = slices.CompactFunc(all, func(a, b object.Object) bool { return a.Key == b.Key }) // one that was replaced meanwhile may have moved
	return object.Page{Objects: slices.DeleteFunc(all, func(o object.Object) bool { return o.Key <= from.After }), Next: l.Next}, nil
}

// unorderedListing collects the objects whose keys begin with prefix. Next is set if it has stopped because it has enough.
type unorderedListing struct {
	object.Page
	client *client
	prefix string
	enough int
}

// read adds the objects below a directory. With a delimiter, it enters only the subdirectories that begin with the prefix.
func (l *unorderedListing) read(ctx context.Context, dir string, delimiter *string) error {
	request := &s3.ListObjectsV2Input{Prefix: &dir, Delimiter: delimiter}
	for len(l.Objects) < l.enough {
		page, directories, err := l.client.listPage(ctx, request)
		if err != nil {
			return err
		}
		l.Objects = append(l.Objects, slices.DeleteFunc(page.Objects, func(o object.Object) bool { return !strings.HasPrefix(o.Key, l.prefix) })...)
		for _, below := range slices.DeleteFunc(directories, func(name string) bool { return !strings.HasPrefix(name, l.prefix) }) {
			if err := l.read(ctx, below, nil); err != nil {
				return err
			}
		}
		if page.Next == "" {
			return nil
		}
		request.ContinuationToken = &page.Next
	}
	l.Next = "more"
	return nil
}
