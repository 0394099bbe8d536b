package httpcall

import (
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"fletch/engine/internal/operator/call"
	"fletch/test/loopback"
)

// handling says what the engine does about an error.
func handling(err error) string {
	marked, ok := errors.AsType[*call.Error](err)
	switch {
	case err == nil:
		return "none"
	case errors.As(err, new(*call.InProgressError)):
		return "in progress"
	case !ok:
		return "retry"
	case marked.Final:
		return "final"
	}
	return marked.After.Round(time.Millisecond).String()
}

func TestCheck(t *testing.T) {
	const date = "Wed, 21 Oct 2015 07:28:00 GMT" // 1445412480
	for _, c := range []struct {
		code   int
		header http.Header
		want   string
	}{
		{200, nil, "none"}, {204, nil, "none"}, {304, nil, "final"}, {401, nil, "final"}, {403, nil, "final"}, {404, nil, "final"}, {501, nil, "final"},
		{408, nil, "retry"}, {500, nil, "retry"}, {503, nil, "retry"}, {529, nil, "retry"},
		{429, nil, "1s"},
		{429, http.Header{"Retry-After": {"7"}}, "7s"},
		{429, http.Header{"Retry-After": {"0"}}, "100ms"},
		{429, http.Header{"Retry-After": {"-1"}}, "1s"},
		{429, http.Header{"Retry-After": {"NaN"}}, "1s"},
		{429, http.Header{"Retry-After": {"1e99"}}, "1281023h53m38.427s"},
		{429, http.Header{"Retry-After": {"1"}, "Retry-After-Ms": {"250"}}, "250ms"},
		{403, http.Header{"Retry-After": {"60"}}, "1m0s"},
		{403, http.Header{"X-Ratelimit-Remaining": {"0"}, "X-Ratelimit-Reset": {"1445412500"}, "Date": {date}}, "20s"},
		{403, http.Header{"X-Ratelimit-Remaining": {"0"}, "X-Ratelimit-Reset": {"1445412400"}, "Date": {date}}, "1s"},
		{403, http.Header{"X-Ratelimit-Remaining": {"7"}, "X-Ratelimit-Reset": {"1445412500"}, "Date": {date}}, "final"},
		{403, http.Header{"X-Rate-Limit-Remaining": {"0"}, "X-Rate-Limit-Reset": {"1445412482500"}, "Date": {date}}, "2.5s"},
		{403, http.Header{"Ratelimit-Remaining": {"0"}, "Ratelimit-Reset": {"9"}}, "9s"},
		{403, http.Header{"Ratelimit-Remaining": {"0"}, "Ratelimit-Reset": {"NaN"}}, "1s"},
		{403, http.Header{"Ratelimit": {`"day";r=5;t=900, "minute";r=0;t=30`}}, "30s"},
		{429, http.Header{"X-Ratelimit-Remaining-Tokens": {"0"}, "X-Ratelimit-Reset-Tokens": {"6m0s"}}, "6m0s"},
		{429, http.Header{"Api-Ratelimit-Remaining": {"0"}, "Api-Ratelimit-Reset": {"2015-10-21T07:28:04Z"}, "Date": {date}}, "4s"},
		{404, http.Header{"X-Ratelimit-Remaining": {"0"}}, "final"},
		{404, http.Header{"Retry-After": {"60"}}, "final"},
		{503, http.Header{"Retry-After": {"Wed, 21 Oct 2015 07:28:30 GMT"}, "Date": {date}}, "30s"},
	} {
		err := Check(&http.Response{StatusCode: c.code, Header: c.header, Body: io.NopCloser(strings.NewReader("why\n\tnot" + strings.Repeat(" ", 1000) + "more"))})
		if got := handling(err); got != c.want {
			t.Errorf("%d with %v: %s, want %s", c.code, c.header, got, c.want)
		}
		if status, ok := errors.AsType[*StatusError](err); err != nil && (!ok || status.Code != c.code || !strings.HasSuffix(err.Error(), ": why not")) {
			t.Errorf("%d: the error is %v", c.code, err)
		}
	}
}

func TestConflict(t *testing.T) {
	for _, c := range []struct{ header, body, want string }{
		{"Accept", "the name is taken", "final"},
		{"Idempotency-Key", "", "retry"},
		{"Accept", `{"code": "idempotency_key_in_use"}`, "in progress"},
	} {
		req := &http.Request{Header: http.Header{c.header: {"value"}}}
		if got := handling(Check(&http.Response{StatusCode: http.StatusConflict, Request: req, Body: io.NopCloser(strings.NewReader(c.body))})); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func FuzzRetryAfter(f *testing.F) {
	f.Add("0", "1445412500", `"minute";r=0;t=30`)
	f.Fuzz(func(t *testing.T, remaining, reset, limit string) {
		h := http.Header{"Ratelimit-Remaining": {remaining}, "Ratelimit-Reset": {reset}, "Ratelimit": {limit}}
		if pause, usedUp := retryAfter(h); usedUp && pause < defaultPause {
			t.Errorf("the pause is %v", pause)
		}
	})
}

func TestDo(t *testing.T) {
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/cut":
			w.Header().Set("Content-Length", "100")
		case "/huge":
			w.Write(make([]byte, maxBody))
		}
		io.WriteString(w, "body")
	})
	server, untrusted := httptest.NewServer(handler), httptest.NewUnstartedServer(handler)
	untrusted.Config.ErrorLog = log.New(io.Discard, "", 0)
	untrusted.StartTLS()
	defer server.Close()
	defer untrusted.Close()
	for url, want := range map[string]string{
		server.URL: "none", server.URL + "/cut": "retry", server.URL + "/huge": "final", untrusted.URL: "final", "ftp://localhost": "final", "/path": "final",
		"http://" + loopback.Address(): "retry",
	} {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"?key=hunter2", nil)
		body, err := Do(req)
		if got := handling(err); got != want || err == nil && string(body) != "body" || err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %s, want %s: %q, %v", url, got, want, body, err)
		}
	}
}
