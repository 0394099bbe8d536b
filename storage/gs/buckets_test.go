package gs

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/object"
)

// after returns an answer that takes some time.
func after(d time.Duration, answer reply) reply {
	return func(r *http.Request) (*http.Response, error) {
		select {
		case <-time.After(d):
			return answer(r)
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
	}
}

// TestSlowCompletion has a store that works for minutes on each request to complete an upload, and fails the first one.
func TestSlowCompletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := answering(after(6*time.Minute, says(503, "")), after(6*time.Minute, says(200, "<CompleteMultipartUploadResult/>")))
		if err := c.Complete(t.Context(), "x", "id", []string{"tag"}); err != nil {
			t.Error(err)
		}
		began := time.Now()
		err := answering(after(24*time.Hour, says(200, ""))).Complete(t.Context(), "x", "id", []string{"tag"})
		if err == nil || time.Since(began) > time.Hour {
			t.Errorf("a store that does not answer: %v after %v", err, time.Since(began))
		}
	})
}

// TestRequesterPays sends each kind of request to a bucket that wants to know who pays.
func TestRequesterPays(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		isXML := q.Has("uploads") || q.Has("uploadId")
		w.Header().Set("ETag", "tag")
		switch {
		case isXML && r.Header.Get("X-Goog-User-Project") != "payer":
			http.Error(w, "<Error><Code>UserProjectMissing</Code><Message>Bucket is a requester pays bucket</Message></Error>", http.StatusBadRequest)
		case !isXML && q.Get("userProject") != "payer":
			http.Error(w, `{"error": {"message": "Bucket is a requester pays bucket", "errors": [{"reason": "required"}]}}`, http.StatusBadRequest)
		case !isXML:
			fmt.Fprint(w, "{}")
		case q.Has("uploadId"):
			fmt.Fprint(w, "<CompleteMultipartUploadResult/>")
		case r.Method == http.MethodPost:
			fmt.Fprint(w, "<InitiateMultipartUploadResult/>")
		default:
			fmt.Fprint(w, "<ListMultipartUploadsResult/>")
		}
	}))
	defer server.Close()
	t.Setenv("STORAGE_EMULATOR_HOST", server.URL)
	all := func(options url.Values) []error {
		ctx := t.Context()
		c, err := open(ctx, "b", options)
		if err != nil {
			return []error{err}
		}
		content, err := c.Get(ctx, "x", "", 0, 10)
		if err == nil {
			err = content.Close()
		}
		return []error{
			err, second(c.List(ctx, "", object.Cursor{})), second(c.Stat(ctx, "x")), second(c.Put(ctx, "x", nil, object.Condition{})),
			c.Delete(ctx, "x"), c.DeleteVersion(ctx, "x", "1"), second(c.Begin(ctx, "x")), second(c.Upload(ctx, "x", "id", 0, []byte("a"))),
			c.Complete(ctx, "x", "id", []string{"tag"}), c.Abandon(ctx, "x", "id"), second(c.Unfinished(ctx, "")),
		}
	}
	if err := errors.Join(all(url.Values{"billing_project": {"payer"}})...); err != nil {
		t.Error(err)
	}
	for _, err := range all(nil) {
		faulttest.Want(t, err, fault.Permanent, "gs://b/dir?billing_project=ID")
	}
	faulttest.Want(t, all(url.Values{"billing_project": {"a\nb"}})[0], fault.Permanent, "the ID or the number")
}

func second[T any](_ T, err error) error { return err }
