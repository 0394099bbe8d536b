package s3

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"fletch/storage/object"
)

// isDirectoryBucket reports whether a name is that of a directory bucket (S3 Express One Zone), or of an access point to one. S3 reserves these
// suffixes. Such a bucket lists only prefixes that end in a slash, in no order, and can't begin after a key.
func isDirectoryBucket(name string) bool {
	return strings.HasSuffix(name, "--x-s3") || strings.HasSuffix(name, "--xa-s3")
}

// directoryOf returns the longest part of a prefix that a directory bucket can list.
func directoryOf(prefix string) string { return prefix[:strings.LastIndexByte(prefix, '/')+1] }

// listSorted returns all objects of a directory bucket whose keys begin with prefix and follow after, as one page.
func (c *client) listSorted(ctx context.Context, prefix, after string) (object.Page, error) {
	var all []object.Object
	directories := []string{prefix}
	if parent := directoryOf(prefix); parent != prefix { // list one level, so that the other directories in it cost nothing
		var err error
		if all, directories, err = c.listPages(ctx, parent, prefix, aws.String("/")); err != nil {
			return object.Page{}, err
		}
	}
	for _, dir := range directories {
		below, _, err := c.listPages(ctx, dir, prefix, nil)
		if err != nil {
			return object.Page{}, err
		}
		all = append(all, below...)
	}
	slices.SortFunc(all, func(a, b object.Object) int { return strings.Compare(a.Key, b.Key) })
	all = slices.CompactFunc(all, func(a, b object.Object) bool { return a.Key == b.Key }) // one that was replaced meanwhile may have moved
	return object.Page{Objects: slices.DeleteFunc(all, func(o object.Object) bool { return o.Key <= after })}, nil
}

// listPages returns what begins with prefix in a directory. Without a delimiter these are the objects at any depth.
func (c *client) listPages(ctx context.Context, dir, prefix string, delimiter *string) (objects []object.Object, directories []string, err error) {
	request := &s3.ListObjectsV2Input{Prefix: &dir, Delimiter: delimiter}
	for {
		page, below, err := c.listPage(ctx, request)
		if err != nil {
			return nil, nil, err
		}
		objects = append(objects, slices.DeleteFunc(page.Objects, func(o object.Object) bool { return !strings.HasPrefix(o.Key, prefix) })...)
		directories = append(directories, slices.DeleteFunc(below, func(name string) bool { return !strings.HasPrefix(name, prefix) })...)
		if page.Next == "" {
			return objects, directories, nil
		}
		request.ContinuationToken = &page.Next
	}
}
