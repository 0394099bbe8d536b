package backend

import (
	"context"
	"io"
	"strings"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
)

// Bucket is a bucket of an object store. It implements Volume.
type Bucket struct{ memory objecttest.Memory }

// NewBucket returns an empty bucket. As in S3, a version is a hash of the content.
func NewBucket() *Bucket { return &Bucket{objecttest.Memory{Hashes: true, LongPages: true}} }

// URL implements Volume.
func (*Bucket) URL(name string) string { return scheme + "://bucket/" + name }

// Files implements Volume.
func (b *Bucket) Files(name string) map[string]File {
	ctx, files := context.Background(), map[string]File{}
	for _, o := range must(b.memory.List(ctx, name, object.Cursor{})).Objects {
		if o.Key == name || strings.HasPrefix(o.Key, name+"/") {
			content := make([]byte, o.Size)
			must(io.ReadFull(must(b.memory.Get(ctx, o.Key, "", 0, o.Size)), content))
			files[o.Key] = File{Content: content}
		}
	}
	return files
}

// Put implements Volume.
func (b *Bucket) Put(name string, f File) {
	must(b.memory.Put(context.Background(), name, f.Content, object.Condition{}))
}

// Remove implements Volume.
func (b *Bucket) Remove(name string) {
	for key := range b.Files(name) {
		check(b.memory.Delete(context.Background(), key))
	}
}
