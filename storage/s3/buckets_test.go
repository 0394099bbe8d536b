package s3

import (
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// roundTrip publishes a small part and one that needs an upload, and finds them again.
func roundTrip(t *testing.T, path string, size int) {
	t.Helper()
	o, err := publish.NewOutput("words-1-0", plan.Location{Path: path})
	must(t, err)
	var parts []plan.Part
	for i, text := range []string{"small", strings.Repeat("x", size)} {
		w, err := o.Create(fmt.Sprintf("words-1_0.0_%d_1.1", i), i)
		must(t, err)
		_, err = io.WriteString(w, text)
		must(t, err)
		part, err := w.Commit()
		must(t, err)
		parts = append(parts, part)
	}
	must(t, o.Publish(parts))
	splits, found, err := listing.Find(t.Context(), []string{path})
	must(t, err)
	f, err := provider.OpenRange(t.Context(), splits[0].Files[0])
	must(t, err)
	defer f.Close()
	text := make([]byte, len("small"))
	if _, err := f.ReadAt(text, 0); err != nil || string(text) != "small" || found.Files != 2 {
		t.Errorf("%d files, and the first has %q: %v", found.Files, text, err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const (
	directoryBucket = "data--usw2-az1--x-s3"
	uploadBytes     = 300 << 10 // too many for a part's record
)

// directoryRule has the restrictions that the API reference states for directory buckets. The mock adds the lack of an order.
func directoryRule(r *http.Request, _ []byte) *storeError {
	q := r.URL.Query()
	switch prefix := q.Get("prefix"); {
	case !q.Has("session") && r.Header.Get("X-Amz-S3session-Token") == "":
		return &storeError{status: http.StatusForbidden, Code: "AccessDenied", Message: "no session"}
	case prefix != "" && !strings.HasSuffix(prefix, "/"):
		return &storeError{status: http.StatusBadRequest, Code: "InvalidRequest", Message: "the prefix does not end in a delimiter"}
	case q.Has("start-after") || q.Has("upload-id-marker") || r.Method == http.MethodPut && r.Header.Get("Content-MD5") != "":
		return &storeError{status: http.StatusNotImplemented, Code: "NotImplemented"}
	}
	return nil
}

var runs atomic.Int32

func TestDirectoryBucketOutputs(t *testing.T) {
	bucket := fmt.Sprint("outputs", runs.Add(1), directoryBucket) // the process keeps its client for a bucket, and so its endpoint
	t.Setenv("AWS_ENDPOINT_URL", serveMock(t, bucket, directoryRule))
	places := 0
	storagetest.Test(t, func(*testing.T) string {
		places++
		return fmt.Sprintf("s3://%s/place %d/out", bucket, places)
	})
}

// TestDirectoryBucketListings finds the same in a directory bucket as in a general one, in the same order.
func TestDirectoryBucketListings(t *testing.T) {
	var listedOther atomic.Bool
	roots := map[string]string{
		"general": serveMock(t, "general", func(*http.Request, []byte) *storeError { return nil }),
		directoryBucket: serveMock(t, directoryBucket, func(r *http.Request, body []byte) *storeError {
			other := "other/"
			if q := r.URL.Query(); q.Has("list-type") && !q.Has("delimiter") && strings.HasPrefix(other, q.Get("prefix")) {
				listedOther.Store(true)
			}
			return directoryRule(r, body)
		}),
	}
	found := map[string][]string{}
	for bucket, endpoint := range roots {
		c := opened(t, bucket, url.Values{"endpoint": {endpoint}})
		for _, dir := range []string{"logs/", "logs/a b+/", "logs/_temporary/", "logs-old/", "logs/day=1/", "logs/day=12/", "other/"} {
			for i := range 4 {
				_, err := c.Put(t.Context(), fmt.Sprint(dir, i, ".csv"), []byte("x"), object.Condition{})
				must(t, err)
			}
		}
		for _, pattern := range []string{"logs", "logs/", "logs/1.csv", "logs/day=1", "logs/day=1*/*", "logs/a*/**", "log*/[12].csv"} {
			splits, _, err := listing.Find(t.Context(), []string{"s3://" + bucket + "/" + pattern + "?endpoint=" + endpoint})
			must(t, err)
			for _, s := range splits {
				for _, f := range s.Files {
					found[bucket] = append(found[bucket], pattern+": "+strings.TrimPrefix(f.Path, "s3://"+bucket))
				}
			}
		}
		page, err := c.List(t.Context(), "logs", object.Cursor{After: "logs-old/2.csv"})
		byKey := func(a, b object.Object) int { return strings.Compare(a.Key, b.Key) }
		if err != nil || page.Objects[0].Key != "logs-old/3.csv" || !slices.IsSortedFunc(page.Objects, byKey) {
			t.Errorf("%s lists %v, %v", bucket, page, err)
		}
		for _, key := range []string{"up/a1", "up/a2", "up/a3", "up/a4", "up/b1", "up/b2", "up/b3"} {
			_, err := c.Begin(t.Context(), key)
			must(t, err)
		}
		if uploads, err := c.Unfinished(t.Context(), "up/a"); err != nil || len(uploads) != 4 {
			t.Errorf("%s has the uploads %v, %v", bucket, uploads, err)
		}
	}
	if got, want := found[directoryBucket], found["general"]; !slices.Equal(got, want) || listedOther.Load() {
		t.Errorf("found %q, want %q; listed a directory that no input names: %t", got, want, listedOther.Load())
	}
}

// TestDirectoryBucketTables looks for a table above an input. One page of each large directory tells whether there is one.
func TestDirectoryBucketTables(t *testing.T) {
	var continued atomic.Int32
	endpoint := serveMock(t, directoryBucket, func(r *http.Request, body []byte) *storeError {
		if r.URL.Query().Has("continuation-token") {
			continued.Add(1)
		}
		return directoryRule(r, body)
	})
	c := opened(t, directoryBucket, url.Values{"endpoint": {endpoint}})
	put := func(key string) {
		_, err := c.Put(t.Context(), key, []byte("x"), object.Condition{})
		must(t, err)
	}
	put("t/data/a.parquet")
	for i := range 3 * mockPage {
		put(fmt.Sprintf("t/metadata/%d/notes", i))
		put(fmt.Sprintf("t/_delta_log/0%d.txt", i))
	}
	patterns := []string{"s3://" + directoryBucket + "/t/data?endpoint=" + endpoint}
	g := &plan.Graph{Nodes: []plan.Node{{Kind: plan.Source, Source: &plan.Input{Patterns: patterns}}}}
	if _, err := jobinput.Splits(t.Context(), g, []plan.Stage{{}}); err != nil || continued.Load() > 0 {
		t.Errorf("listed %d further pages: %v", continued.Load(), err)
	}
	for i := range 3 * mockPage { // the proof needs all pages
		must(t, c.Delete(t.Context(), fmt.Sprintf("t/_delta_log/0%d.txt", i)))
		put(fmt.Sprintf("t/_delta_log/%020d.json", i))
	}
	_, err := jobinput.Splits(t.Context(), g, []plan.Stage{{}})
	faulttest.Want(t, err, fault.Permanent, "Delta Lake", "00000000000000000000.json can't be read")
}

// TestObjectLock writes to a bucket with a default retention, which takes no upload without a checksum.
func TestObjectLock(t *testing.T) {
	for _, test := range []struct {
		name, variable, profile string
		refusals                int32
	}{
		{"default", "", "", 1},
		{"variable", "WHEN_SUPPORTED", "", 0},
		{"profile", "", "when_supported", 0},
		{"variable before profile", "when_required", "when_supported", 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			var refusals atomic.Int32
			endpoint := serveMock(t, "locked", func(r *http.Request, body []byte) *storeError {
				sum := md5.Sum(body)
				if r.Method != http.MethodPut || r.Header.Get("X-Amz-Checksum-Crc32") != "" || r.Header.Get("Content-MD5") == base64.StdEncoding.EncodeToString(sum[:]) {
					return nil
				}
				refusals.Add(1)
				return &storeError{status: http.StatusBadRequest, Code: "InvalidRequest", Message: "a checksum is required with Object Lock"}
			})
			t.Setenv("AWS_REQUEST_CHECKSUM_CALCULATION", test.variable)
			if test.profile != "" {
				file := filepath.Join(t.TempDir(), "config")
				must(t, os.WriteFile(file, []byte("[default]\nrequest_checksum_calculation = "+test.profile+"\n"), 0o600))
				t.Setenv("AWS_CONFIG_FILE", file)
			}
			roundTrip(t, "s3://locked/out?endpoint="+endpoint, uploadBytes)
			if n := refusals.Swap(0); n != test.refusals {
				t.Errorf("%d requests were refused, want %d", n, test.refusals)
			}
			executor := opened(t, "locked", url.Values{"endpoint": {endpoint}}) // its first request with content is a chunk
			id, err := executor.Begin(t.Context(), "x")
			must(t, err)
			_, err = executor.Upload(t.Context(), "x", id, 0, []byte("text"))
			must(t, err)
		})
	}
}

func TestRequesterPays(t *testing.T) {
	endpoint := serveMock(t, "charges", func(r *http.Request, _ []byte) *storeError {
		if r.Header.Get("X-Amz-Request-Payer") != "requester" || !strings.Contains(r.Header.Get("Authorization"), "x-amz-request-payer") {
			return &storeError{status: http.StatusForbidden, Code: "AccessDenied", Message: "Access Denied"}
		}
		return nil
	})
	path := "s3://charges/out?endpoint=" + endpoint
	roundTrip(t, path+"&requester_pays=true", uploadBytes)
	_, _, err := listing.Find(t.Context(), []string{path})
	faulttest.Want(t, err, fault.User, "requester_pays=true")
	_, _, err = listing.Find(t.Context(), []string{path + "&requester_pays=true&anonymous=true"})
	faulttest.Want(t, err, fault.Permanent, "leave out anonymous=true")
}

// TestEqualChunks writes to a store that, like R2, completes an upload only if all chunks but the last have one size.
func TestEqualChunks(t *testing.T) {
	var chunks atomic.Int32
	endpoint := serveMock(t, "equal", func(r *http.Request, body []byte) *storeError {
		if r.Method != http.MethodPost || !r.URL.Query().Has("uploadId") {
			return nil
		}
		tags, sizes := tagsIn(body), map[string]bool{}
		chunks.Store(int32(len(tags)))
		for _, tag := range tags[:len(tags)-1] {
			_, size, _ := strings.Cut(tag, ":")
			sizes[size] = true
		}
		if len(sizes) > 1 {
			return &storeError{status: http.StatusBadRequest, Code: "InvalidPart", Message: "the parts differ in length"}
		}
		return nil
	})
	roundTrip(t, "s3://equal/out?piece_mib=5&endpoint="+endpoint, 11<<20)
	if chunks.Load() != 3 {
		t.Errorf("the upload has %d chunks, want 3", chunks.Load())
	}
	grown := append(slices.Repeat([]string{"0:8"}, object.EqualChunks), "0:9", "0:1")
	err := opened(t, "equal", url.Values{"endpoint": {endpoint}}).Complete(t.Context(), "x", "id", grown)
	faulttest.Want(t, err, fault.Permanent, "differ in length", "piece_mib")
}

func TestChunkBytes(t *testing.T) {
	const r2 = "https://account.eu.r2.cloudflarestorage.com"
	for _, test := range []struct {
		option, endpoint string
		want             int // -1: an error
	}{{"", "", 0}, {"", "https://example.com", 0}, {"", r2, 8 << 20}, {"512", r2, 512 << 20}, {"4", "", -1}, {"4097", "", -1}, {"8MiB", "", -1}} {
		if got, err := chunkBytes(test.option, test.endpoint); got != max(test.want, 0) || (err != nil) != (test.want < 0) {
			t.Errorf("%+v: %d, %v", test, got, err)
		}
	}
}
