package stored

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"fletch/internal/base/files/object"
)

// bucket is an object.Client that keeps everything in a file of the working directory. Unlike objecttest.Memory, its
// objects and unfinished uploads outlast a killed process. A listing has one page.
type bucket struct{ mu sync.Mutex }

const bucketFile = "bucket.json"

type bucketState struct {
	Objects map[string][]byte // by key
	Uploads map[string]upload // by ID
}

type upload struct {
	Key    string
	Chunks map[int][]byte
}

// load needs no lock, because update replaces the file atomically.
func (*bucket) load() (bucketState, error) {
	s := bucketState{Objects: map[string][]byte{}, Uploads: map[string]upload{}}
	text, err := os.ReadFile(bucketFile)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	return s, err
}

func (b *bucket) update(change func(bucketState) error) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	s, err := b.load()
	if err != nil {
		return err
	}
	if err := change(s); err != nil {
		return err
	}
	return writeJSON(bucketFile, s)
}

func writeJSON(file string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(file+".new", text, 0o600), os.Rename(file+".new", file))
}

// stat returns the zero Object for a missing key. The fixtures have hashes of versions, so their form must not change.
func (s bucketState) stat(key string) (object.Object, error) {
	content, ok := s.Objects[key]
	if !ok {
		return object.Object{}, object.ErrNotFound
	}
	return object.Object{Key: key, Size: int64(len(content)), Version: versionOf(content)}, nil
}

func versionOf(content []byte) string { return fmt.Sprintf("%.8x", sha256.Sum256(content)) }

func (*bucket) Limits() object.Limits { return object.Limits{} }

func (b *bucket) List(_ context.Context, prefix string, from object.Cursor) (page object.Page, err error) {
	s, err := b.load()
	for _, key := range slices.Sorted(maps.Keys(s.Objects)) {
		if strings.HasPrefix(key, prefix) && key > from.After {
			o, _ := s.stat(key)
			page.Objects = append(page.Objects, o)
		}
	}
	return page, err
}

func (b *bucket) Stat(_ context.Context, key string) (object.Object, error) {
	s, err := b.load()
	if err != nil {
		return object.Object{}, err
	}
	return s.stat(key)
}

func (b *bucket) Get(_ context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	s, err := b.load()
	if err != nil {
		return nil, err
	}
	o, err := s.stat(key)
	if err != nil {
		return nil, err
	}
	if version != "" && version != o.Version {
		return nil, object.ErrChanged
	}
	return io.NopCloser(io.NewSectionReader(bytes.NewReader(s.Objects[key]), offset, length)), nil
}

func (b *bucket) Put(_ context.Context, key string, content []byte, when object.Condition) (string, error) {
	return versionOf(content), b.update(func(s bucketState) error {
		conditional := when != object.Condition{}
		if old, _ := s.stat(key); conditional && old.Version != when.Version {
			return object.ErrChanged
		}
		s.Objects[key] = content
		return nil
	})
}

func (b *bucket) Delete(_ context.Context, keys ...string) error {
	return b.update(func(s bucketState) error {
		for _, key := range keys {
			delete(s.Objects, key)
		}
		return nil
	})
}

func (b *bucket) DeleteVersion(_ context.Context, key, version string) error {
	return b.update(func(s bucketState) error {
		if o, _ := s.stat(key); o.Version == version {
			delete(s.Objects, key)
		}
		return nil
	})
}

func (b *bucket) Begin(_ context.Context, key string) (string, error) {
	id := rand.Text()
	return id, b.update(func(s bucketState) error {
		s.Uploads[id] = upload{Key: key, Chunks: map[int][]byte{}}
		return nil
	})
}

func (b *bucket) Upload(_ context.Context, key, id string, number int, content []byte) (string, error) {
	return versionOf(content), b.update(func(s bucketState) error {
		if s.Uploads[id].Key != key {
			return object.ErrNotFound
		}
		s.Uploads[id].Chunks[number] = content
		return nil
	})
}

func (b *bucket) Complete(_ context.Context, key, id string, tags []string) error {
	return b.update(func(s bucketState) error {
		if s.Uploads[id].Key != key {
			return object.ErrNotFound
		}
		var content []byte
		for number, tag := range tags {
			chunk := s.Uploads[id].Chunks[number]
			if tag != versionOf(chunk) {
				return fmt.Errorf("chunk %d of %s does not have the tag %s", number, key, tag)
			}
			content = append(content, chunk...)
		}
		s.Objects[key] = content
		delete(s.Uploads, id)
		return nil
	})
}

func (b *bucket) Abandon(_ context.Context, _, id string) error {
	return b.update(func(s bucketState) error {
		delete(s.Uploads, id)
		return nil
	})
}

func (b *bucket) Unfinished(_ context.Context, prefix string) (found []object.Upload, err error) {
	s, err := b.load()
	for id, u := range s.Uploads {
		if strings.HasPrefix(u.Key, prefix) {
			found = append(found, object.Upload{Key: u.Key, ID: id})
		}
	}
	return found, err
}
