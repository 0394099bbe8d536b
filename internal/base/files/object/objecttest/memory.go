// Package objecttest tests clients of object stores, and has a store in memory for the tests of what is built on them.
package objecttest

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"fletch/internal/base/files/object"
)

// Memory is a Client whose bucket is in memory. Its pages are short.
type Memory struct {
	// Fail is called before each operation, with the name of the method and the key. The operation returns its error. It may be nil.
	Fail func(method, key string) error
	// Hashes makes a version a hash of the content, as in S3, so an object can get an earlier version again. Otherwise each write has a new one.
	Hashes bool
	// LongPages gives a page 1,000 keys, as in real stores.
	LongPages bool
	// ThirdParty is that of object.Limits.
	ThirdParty bool
	// IgnoresAbsent and IgnoresVersion make Put ignore that part of its condition.
	IgnoresAbsent, IgnoresVersion bool

	mu       sync.Mutex
	objects  map[string]stored
	uploads  map[object.Upload]map[int][]byte
	made     map[string]int // how many versions and uploads each key has had
	requests map[string]int // by method
}

type stored struct {
	content []byte
	version string
}

// PageKeys is how many keys a page has.
const PageKeys = 10

// Requests returns how often each method was called.
func (m *Memory) Requests() map[string]int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.requests)
}

// Has reports whether there is an object. It is not a request.
func (m *Memory) Has(key string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ok := m.objects[key]
	return ok
}

// Clone returns a bucket with the same objects and uploads.
func (m *Memory) Clone() *Memory {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := &Memory{Hashes: m.Hashes, objects: maps.Clone(m.objects), uploads: maps.Clone(m.uploads), made: maps.Clone(m.made), requests: map[string]int{}}
	for u, chunks := range c.uploads {
		c.uploads[u] = maps.Clone(chunks)
	}
	return c
}

// State returns a text that is the same for buckets which answer all requests alike.
func (m *Memory) State() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(m.objects)) {
		fmt.Fprintln(&b, key, m.objects[key].version, hash(m.objects[key].content))
	}
	fmt.Fprint(&b, m.made, m.uploads)
	return b.String()
}

// begin counts a request. Unless that fails, it locks the bucket.
func (m *Memory) begin(method, key string) error {
	if m.Fail != nil {
		if err := m.Fail(method, key); err != nil {
			return err
		}
	}
	m.mu.Lock()
	if m.objects == nil {
		m.objects, m.uploads, m.made, m.requests = map[string]stored{}, map[object.Upload]map[int][]byte{}, map[string]int{}, map[string]int{}
	}
	m.requests[method]++
	return nil
}

// next returns a new version or upload. It does not depend on the requests for other keys.
func (m *Memory) next(key string) string {
	m.made[key]++
	return fmt.Sprintf("v%d-%s", m.made[key], hash([]byte(key)))
}

// store writes an object, and returns its version.
func (m *Memory) store(key string, content []byte) (version string) {
	if m.Hashes {
		version = hash(content)
	} else {
		version = m.next(key)
	}
	m.objects[key] = stored{content, version}
	return version
}

func hash(content []byte) string { return fmt.Sprintf("%.8x", sha256.Sum256(content)) }

// Limits implements object.Client.
func (m *Memory) Limits() object.Limits { return object.Limits{ThirdParty: m.ThirdParty} }

// List implements object.Client.
func (m *Memory) List(_ context.Context, prefix string, from object.Cursor) (object.Page, error) {
	if err := m.begin("List", prefix); err != nil {
		return object.Page{}, err
	}
	defer m.mu.Unlock()
	after := from.Token
	if from.After != "" {
		after = from.After
	}
	var keys []string
	for key := range m.objects {
		if strings.HasPrefix(key, prefix) && key > after {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	var page object.Page
	most := PageKeys
	if m.LongPages {
		most = 1000
	}
	if len(keys) > most {
		keys = keys[:most]
		page.Next = keys[most-1]
	}
	for _, key := range keys {
		page.Objects = append(page.Objects, m.objects[key].object(key))
	}
	return page, nil
}

func (s stored) object(key string) object.Object {
	return object.Object{Key: key, Size: int64(len(s.content)), Version: s.version}
}

func (m *Memory) find(key string) (stored, error) {
	s, ok := m.objects[key]
	if !ok {
		return s, fmt.Errorf("%s: %w", key, object.ErrNotFound)
	}
	return s, nil
}

// Get implements object.Client.
func (m *Memory) Get(_ context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	if err := m.begin("Get", key); err != nil {
		return nil, err
	}
	defer m.mu.Unlock()
	s, err := m.find(key)
	if err == nil && version != "" && s.version != version {
		err = fmt.Errorf("%s: %w", key, object.ErrChanged)
	}
	if err != nil {
		return nil, err
	}
	size := int64(len(s.content))
	return io.NopCloser(bytes.NewReader(s.content[min(offset, size):min(offset+length, size)])), nil
}

// Stat implements object.Client.
func (m *Memory) Stat(_ context.Context, key string) (object.Object, error) {
	if err := m.begin("Stat", key); err != nil {
		return object.Object{}, err
	}
	defer m.mu.Unlock()
	s, err := m.find(key)
	return s.object(key), err
}

// Put implements object.Client.
func (m *Memory) Put(_ context.Context, key string, content []byte, when object.Condition) (string, error) {
	if err := m.begin("Put", key); err != nil {
		return "", err
	}
	defer m.mu.Unlock()
	s, there := m.objects[key]
	if when.Absent && there && !m.IgnoresAbsent || when.Version != "" && s.version != when.Version && !m.IgnoresVersion {
		return "", fmt.Errorf("%s: %w", key, object.ErrChanged)
	}
	return m.store(key, slices.Clone(content)), nil
}

// Delete implements object.Client.
func (m *Memory) Delete(_ context.Context, keys ...string) error {
	if err := m.begin("Delete", keys[0]); err != nil {
		return err
	}
	defer m.mu.Unlock()
	for _, key := range keys {
		delete(m.objects, key)
	}
	return nil
}

// DeleteVersion implements object.Client.
func (m *Memory) DeleteVersion(_ context.Context, key, version string) error {
	if err := m.begin("DeleteVersion", key); err != nil {
		return err
	}
	defer m.mu.Unlock()
	if m.objects[key].version == version {
		delete(m.objects, key)
	}
	return nil
}

// Begin implements object.Client.
func (m *Memory) Begin(_ context.Context, key string) (string, error) {
	if err := m.begin("Begin", key); err != nil {
		return "", err
	}
	defer m.mu.Unlock()
	id := m.next(key)
	m.uploads[object.Upload{Key: key, ID: id}] = map[int][]byte{}
	return id, nil
}

// Upload implements object.Client.
func (m *Memory) Upload(_ context.Context, key, upload string, number int, content []byte) (string, error) {
	if err := m.begin("Upload", key); err != nil {
		return "", err
	}
	defer m.mu.Unlock()
	chunks, ok := m.uploads[object.Upload{Key: key, ID: upload}]
	if !ok {
		return "", fmt.Errorf("upload of %s: %w", key, object.ErrNotFound)
	}
	chunks[number] = slices.Clone(content)
	return fmt.Sprintf("%d:%d", number, len(content)), nil
}

// Complete implements object.Client.
func (m *Memory) Complete(_ context.Context, key, upload string, tags []string) error {
	if err := m.begin("Complete", key); err != nil {
		return err
	}
	defer m.mu.Unlock()
	id := object.Upload{Key: key, ID: upload}
	chunks, ok := m.uploads[id]
	if !ok {
		return fmt.Errorf("upload of %s: %w", key, object.ErrNotFound)
	}
	var content []byte
	for i, tag := range tags {
		chunk, ok := chunks[i]
		if is := fmt.Sprintf("%d:%d", i, len(chunk)); !ok || is != tag {
			return fmt.Errorf("upload of %s: chunk %d is %s, not %s", key, i, is, tag)
		}
		if len(chunk) < object.MinChunk && i < len(tags)-1 {
			return fmt.Errorf("upload of %s: chunk %d has only %d bytes", key, i, len(chunk))
		}
		content = append(content, chunk...)
	}
	delete(m.uploads, id)
	m.store(key, content)
	return nil
}

// Abandon implements object.Client.
func (m *Memory) Abandon(_ context.Context, key, upload string) error {
	if err := m.begin("Abandon", key); err != nil {
		return err
	}
	defer m.mu.Unlock()
	delete(m.uploads, object.Upload{Key: key, ID: upload})
	return nil
}

// Unfinished implements object.Client.
func (m *Memory) Unfinished(_ context.Context, prefix string) ([]object.Upload, error) {
	if err := m.begin("Unfinished", prefix); err != nil {
		return nil, err
	}
	defer m.mu.Unlock()
	var found []object.Upload
	for u := range m.uploads {
		if strings.HasPrefix(u.Key, prefix) {
			found = append(found, u)
		}
	}
	slices.SortFunc(found, func(a, b object.Upload) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.ID, b.ID)) })
	return found, nil
}
