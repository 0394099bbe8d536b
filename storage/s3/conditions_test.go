package s3

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// refusing returns a rule that gives one answer to the requests that match.
func refusing(status int, code string, matches func(*http.Request) bool) rule {
	return func(r *http.Request, _ []byte) *storeError {
		if matches(r) {
			return &storeError{status: status, Code: code}
		}
		return nil
	}
}

func TestStoreRefusesQuotedETags(t *testing.T) {
	for _, methods := range []string{"PUT", "PUT GET DELETE"} {
		endpoint := serveMock(t, "b", refusing(412, "PreconditionFailed", func(r *http.Request) bool {
			match := r.Header.Get("If-Match") // the other methods demand quotes
			return match != "" && strings.Contains(methods, r.Method) == strings.HasPrefix(match, `"`)
		}))
		roundTrip(t, "s3://b/out?endpoint="+endpoint, uploadBytes)

		c, err := open(t.Context(), "b", url.Values{"endpoint": {endpoint}})
		must(t, err)
		first, err := c.Put(t.Context(), "key", []byte("a"), object.Condition{})
		must(t, err)
		second, err := c.Put(t.Context(), "key", []byte("b"), object.Condition{Version: first})
		must(t, err)
		if _, err := c.Put(t.Context(), "key", nil, object.Condition{Version: first}); !errors.Is(err, object.ErrChanged) {
			t.Errorf("%s: a write with an outdated version returns %v", methods, err)
		}
		must(t, c.DeleteVersion(t.Context(), "key", second))
		if _, err := c.Stat(t.Context(), "key"); !errors.Is(err, object.ErrNotFound) {
			t.Errorf("%s: after the removal: %v", methods, err)
		}
	}
}

// A store may ignore a header that it finds malformed, so a false condition must never be sent without quotes.
func TestFalseConditionKeepsItsQuotes(t *testing.T) {
	endpoint := serveMock(t, "b", func(r *http.Request, _ []byte) *storeError {
		if !strings.HasPrefix(r.Header.Get("If-Match"), `"`) {
			r.Header.Del("If-Match")
		}
		return nil
	})
	loc := plan.Location{Path: "s3://b/out?endpoint=" + endpoint}
	c, err := open(t.Context(), "b", url.Values{"endpoint": {endpoint}})
	must(t, err)
	if _, err := c.Put(t.Context(), "key", nil, object.Condition{Version: "1"}); !errors.Is(err, object.ErrChanged) {
		t.Errorf("got %v", err)
	}
	if ignores, err := publish.IgnoresConditions(t.Context(), loc); ignores || err != nil {
		t.Errorf("the probe says %t, %v", ignores, err)
	}
}

func TestProbeFindsRefusedConditions(t *testing.T) {
	has := func(header string) func(*http.Request) bool {
		return func(r *http.Request) bool { return r.Method == http.MethodPut && r.Header.Get(header) != "" }
	}
	for _, rule := range []rule{
		refusing(412, "PreconditionFailed", has("If-Match")),
		refusing(501, "NotImplemented", has("If-Match")),
		refusing(400, "NotImplemented", has("If-None-Match")),
	} {
		_, err := publish.IgnoresConditions(t.Context(), plan.Location{Path: "s3://b/out?endpoint=" + serveMock(t, "b", rule)})
		if faulttest.Want(t, err, fault.Permanent, "If-Match"); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("%v does not stop a job", err)
		}
	}
}

func TestStoreListsNoUploads(t *testing.T) {
	lists := func(r *http.Request) bool { return r.Method == http.MethodGet && r.URL.Query().Has("uploads") }
	for _, rule := range []rule{refusing(404, "NoSuchUpload", lists), refusing(501, "NotImplemented", lists)} {
		roundTrip(t, "s3://b/out?endpoint="+serveMock(t, "b", rule), uploadBytes)
	}
}

func TestTableBucket(t *testing.T) {
	endpoint := serveMock(t, "b", refusing(405, "MethodNotAllowed", func(r *http.Request) bool {
		return r.Method == http.MethodDelete || strings.Trim(r.URL.Path, "/") == "b"
	}))
	c, err := open(t.Context(), "b", url.Values{"endpoint": {endpoint}})
	must(t, err)
	_, listed := c.List(t.Context(), "", object.Cursor{})
	_, begun := publish.NewOutput("words-1-0", plan.Location{Path: "s3://b/out?endpoint=" + endpoint})
	for _, err := range []error{listed, begun, c.Delete(t.Context(), "a", "b"), c.DeleteVersion(t.Context(), "a", "1")} {
		if faulttest.Want(t, err, fault.Permanent, "another kind of bucket"); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("%v is not ErrUnsupported", err)
		}
	}
}

func TestWhichEndpointsAreProbed(t *testing.T) {
	environment(t)
	for endpoint, want := range map[string]bool{
		"":                         false,
		"https://s3.amazonaws.com": false,
		"https://s3-fips.dualstack.us-east-1.amazonaws.com":      false,
		"https://bucket.vpce-1a.s3.eu-west-1.vpce.amazonaws.com": false,
		"https://s3.cn-north-1.amazonaws.com.cn":                 false,
		"https://id.eu.r2.cloudflarestorage.com":                 false,
		"https://s3-gateway.eu-west-1.elb.amazonaws.com":         true,
		"https://s3.amazonaws.com.example.com":                   true,
		"https://storage.googleapis.com":                         true,
		"http://127.0.0.1:3900":                                  true,
	} {
		c, err := open(t.Context(), "b", url.Values{"endpoint": {endpoint}}) // it sends nothing
		if must(t, err); c.Limits().ThirdParty != want {
			t.Errorf("%q is probed: %t", endpoint, !want)
		}
	}
}

// TestConditionIsCheckedBeforeARetry lets another writer come between two tries of a write.
func TestConditionIsCheckedBeforeARetry(t *testing.T) {
	m := &mock{bucket: "b", IgnoresAbsent: true}
	m.rule = refusing(500, "InternalError", func(r *http.Request) bool {
		if r.Method != http.MethodPut || r.URL.Path != "/b/commit" || m.Has("commit") {
			return false
		}
		_, err := m.Put(r.Context(), "commit", []byte("theirs"), object.Condition{})
		return err == nil
	})
	endpoint := m.serve(t)
	dir, err := provider.FolderAt(t.Context(), "s3://b/?endpoint="+endpoint)
	must(t, err)
	_, err = dir.IgnoresConditions(t.Context())
	must(t, err)
	if made, err := dir.PutNew(t.Context(), "commit", []byte("ours")); made || err != nil {
		t.Errorf("got %t, %v", made, err)
	}
}

func TestProbeTakesAnyRefusalOfAFalseCondition(t *testing.T) {
	endpoint := serveMock(t, "b", refusing(409, "FileAlreadyExists", func(r *http.Request) bool {
		return r.Header.Get("If-None-Match") != ""
	}))
	loc := plan.Location{Path: "s3://b/out?endpoint=" + endpoint}
	if ignores, err := publish.IgnoresConditions(t.Context(), loc); ignores || err != nil {
		t.Errorf("the probe says %t, %v", ignores, err)
	}
}
