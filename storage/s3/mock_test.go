package s3

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/test/loopback"
)

// rule is what a kind of bucket demands. It returns the store's refusal of a request, or nil.
type rule func(r *http.Request, body []byte) *storeError

type storeError struct {
	XMLName       xml.Name `xml:"Error"`
	Code, Message string
	status        int
}

// mock is a bucket in memory that speaks as much of S3's protocol as the client does. It checks no signature.
type mock struct {
	objecttest.Memory
	bucket string
	rule   rule
}

// mockPage is how many entries a listing has at once.
const mockPage = 3

// serveMock serves a bucket on the loopback interface, and returns its endpoint.
func serveMock(t *testing.T, bucket string, rule rule) string {
	t.Helper()
	return (&mock{bucket: bucket, rule: rule}).serve(t)
}

// serve uses a new address, because a process remembers what it has learnt about an endpoint.
func (m *mock) serve(t *testing.T) string {
	t.Helper()
	environment(t)
	listener, err := net.Listen("tcp", loopback.Address())
	must(t, err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: m}}
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}

func (m *mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	refused := m.rule(r, body)
	if refused == nil {
		switch err := m.answer(w, r, body); {
		case err == nil:
			return
		case errors.Is(err, object.ErrNotFound):
			refused = &storeError{status: http.StatusNotFound, Code: "NoSuchKey"}
		case errors.Is(err, object.ErrChanged):
			refused = &storeError{status: http.StatusPreconditionFailed, Code: "PreconditionFailed"}
		default:
			refused = &storeError{status: http.StatusBadRequest, Code: "InvalidPart", Message: err.Error()}
		}
	}
	w.WriteHeader(refused.status)
	xml.NewEncoder(w).Encode(refused)
}

func (m *mock) answer(w http.ResponseWriter, r *http.Request, body []byte) error {
	ctx, q := r.Context(), r.URL.Query()
	key := strings.TrimPrefix(strings.TrimPrefix(r.URL.Path, "/"+m.bucket), "/")
	version := strings.Trim(r.Header.Get("If-Match"), `"`)
	switch {
	case q.Has("session"):
		fmt.Fprint(w, "<CreateSessionResult><Credentials><AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey>"+
			"<SessionToken>c</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></CreateSessionResult>")
		return nil
	case q.Has("list-type"):
		return m.list(w, r)
	case q.Has("uploads") || q.Has("uploadId"):
		return m.multipart(w, r, key, body)
	case q.Has("delete"):
		var all struct {
			Keys []string `xml:"Object>Key"`
		}
		return errors.Join(xml.Unmarshal(body, &all), m.Delete(ctx, all.Keys...))
	case r.Method == http.MethodDelete && version != "":
		return m.DeleteVersion(ctx, key, version)
	case r.Method == http.MethodDelete:
		return m.Delete(ctx, key)
	case r.Method == http.MethodPut:
		version, err := m.Put(ctx, key, body, object.Condition{Absent: r.Header.Get("If-None-Match") == "*", Version: version})
		w.Header().Set("ETag", strconv.Quote(version))
		return err
	}
	is, err := m.Stat(ctx, key)
	if err != nil {
		return err
	}
	content, err := m.Get(ctx, key, version, 0, is.Size)
	if err != nil {
		return err
	}
	w.Header().Set("ETag", strconv.Quote(is.Version))
	return serveRange(w, r, content, is.Size)
}

func serveRange(w http.ResponseWriter, r *http.Request, content io.Reader, size int64) error {
	first, last := int64(0), size-1
	if _, err := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-%d", &first, &last); err == nil {
		last = min(last, size-1)
		w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", first, last, size))
	}
	w.Header().Set("Content-Length", fmt.Sprint(last-first+1))
	if r.Method == http.MethodGet {
		io.CopyN(io.Discard, content, first)
		io.CopyN(w, content, last-first+1)
	}
	return nil
}

// page returns the entries that follow a token, and the next token. A directory bucket has them in an order that means nothing.
func (m *mock) page(entries []string, token string) (page []string, next string) {
	place := func(entry string) string {
		if isDirectoryBucket(m.bucket) {
			return fmt.Sprintf("%08x+%%%x", crc32.ChecksumIEEE([]byte(entry)), entry)
		}
		return fmt.Sprintf("%x", entry)
	}
	entries = slices.DeleteFunc(entries, func(e string) bool { return place(e) <= token })
	slices.SortFunc(entries, func(a, b string) int { return cmp.Compare(place(a), place(b)) })
	if entries = slices.Compact(entries); len(entries) > mockPage {
		return entries[:mockPage], place(entries[mockPage-1])
	}
	return entries, ""
}

func (m *mock) list(w http.ResponseWriter, r *http.Request) error {
	q := r.URL.Query()
	prefix, objects := q.Get("prefix"), map[string]object.Object{}
	var entries []string
	for from := (object.Cursor{After: q.Get("start-after")}); ; {
		page, err := m.List(r.Context(), prefix, from)
		if err != nil {
			return err
		}
		for _, o := range page.Objects {
			if dir, _, ok := strings.Cut(o.Key[len(prefix):], "/"); ok && q.Get("delimiter") == "/" {
				entries = append(entries, prefix+dir+"/")
			} else {
				entries, objects[o.Key] = append(entries, o.Key), o
			}
		}
		if from = (object.Cursor{Token: page.Next}); page.Next == "" {
			break
		}
	}
	entries, next := m.page(entries, q.Get("continuation-token"))
	fmt.Fprintf(w, "<ListBucketResult><EncodingType>url</EncodingType><NextContinuationToken>%s</NextContinuationToken>", next)
	for _, e := range entries {
		if o, ok := objects[e]; ok {
			fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size><ETag>%q</ETag></Contents>", url.QueryEscape(e), o.Size, o.Version)
		} else {
			fmt.Fprintf(w, "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>", url.QueryEscape(e))
		}
	}
	fmt.Fprint(w, "</ListBucketResult>")
	return nil
}

func (m *mock) multipart(w http.ResponseWriter, r *http.Request, key string, body []byte) error {
	ctx, q := r.Context(), r.URL.Query()
	id := q.Get("uploadId")
	switch {
	case r.Method == http.MethodGet:
		uploads, err := m.Unfinished(ctx, q.Get("prefix"))
		var entries []string
		for _, u := range uploads {
			entries = append(entries, fmt.Sprintf("<Upload><Key>%s</Key><UploadId>%s</UploadId></Upload>", u.Key, u.ID))
		}
		entries, next := m.page(entries, q.Get("key-marker"))
		fmt.Fprintf(w, "<ListMultipartUploadsResult><IsTruncated>%t</IsTruncated><NextKeyMarker>%s</NextKeyMarker>%s</ListMultipartUploadsResult>",
			next != "", next, strings.Join(entries, ""))
		return err
	case id == "":
		id, err := m.Begin(ctx, key)
		fmt.Fprintf(w, "<InitiateMultipartUploadResult><UploadId>%s</UploadId></InitiateMultipartUploadResult>", id)
		return err
	case r.Method == http.MethodPut:
		number, wrong := strconv.Atoi(q.Get("partNumber"))
		tag, err := m.Upload(ctx, key, id, number-1, body)
		w.Header().Set("ETag", strconv.Quote(tag))
		return errors.Join(wrong, err)
	case r.Method == http.MethodDelete:
		return m.Abandon(ctx, key, id)
	}
	err := m.Complete(ctx, key, id, tagsIn(body))
	if err == nil {
		fmt.Fprint(w, "<CompleteMultipartUploadResult/>")
	}
	return err
}

// tagsIn returns the tags in a request that completes an upload. Each is the chunk's number, a colon and its size.
func tagsIn(body []byte) []string {
	var all struct {
		Tags []string `xml:"Part>ETag"`
	}
	xml.Unmarshal(body, &all)
	for i, tag := range all.Tags {
		all.Tags[i] = strings.Trim(tag, `"`)
	}
	return all.Tags
}
