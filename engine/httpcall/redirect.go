package httpcall

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"fletch/engine"
)

const maxRedirects = 10

// publicHeaders are the headers that follow a redirect to another origin. Any other one may hold a key, as X-Api-Key does. So may Referer,
// which net/http sets to the previous URL.
var publicHeaders = []string{
	"Accept", "Accept-Charset", "Accept-Encoding", "Accept-Language", "Cache-Control", "From", "If-Match", "If-Modified-Since", "If-None-Match",
	"If-Range", "If-Unmodified-Since", "Pragma", "Range", "User-Agent",
}

// checkRedirect is the client's policy for redirects: see Do.
func checkRedirect(next *http.Request, earlier []*http.Request) error {
	first, code := earlier[0], next.Response.StatusCode
	foreign := func(r *http.Request) bool { return !sameOrigin(first.URL, r.URL) }
	refuse := func(why string) error {
		return engine.Final(fmt.Errorf("%w: the redirect to %s is not followed, because %s", &StatusError{Code: code}, next.URL.Host, why))
	}
	switch {
	case len(earlier) > maxRedirects:
		return refuse(fmt.Sprint("it comes after ", maxRedirects, " others"))
	case next.URL.Scheme != "http" && next.URL.Scheme != "https":
		return refuse("its URL begins with neither http:// nor https://")
	case onlyReads(first):
	case foreign(next):
		return refuse("a " + first.Method + " stays within its origin: check the URL and the credentials")
	case code == http.StatusMovedPermanently || code == http.StatusFound:
		return refuse("it would turn the " + first.Method + " into a GET: check the URL and the credentials")
	}
	if foreign(next) || slices.ContainsFunc(earlier, foreign) { // another origin must not choose a URL that gets the credentials
		maps.DeleteFunc(next.Header, func(name string, _ []string) bool {
			return !slices.Contains(publicHeaders, http.CanonicalHeaderKey(name))
		})
	}
	return nil
}

// checkTarget returns an error if redirects have led a request for data to a web page.
func checkTarget(req *http.Request, resp *http.Response) error {
	redirect := resp.Request.Response
	if redirect == nil || !strings.HasPrefix(strings.ToLower(resp.Header.Get("Content-Type")), "text/html") {
		return nil
	}
	accept := strings.ToLower(strings.Join(req.Header.Values("Accept"), ","))
	samePath := strings.TrimSuffix(req.URL.Path, "/") == strings.TrimSuffix(resp.Request.URL.Path, "/")
	diverted := !onlyReads(req) && (onlyReads(resp.Request) || !samePath)
	if strings.Contains(accept, "html") || !diverted && (accept == "" || strings.Contains(accept, "/*")) {
		return nil
	}
	return engine.Final(fmt.Errorf("%w: the redirect leads to a web page of %s, perhaps to log in: check the credentials, or add text/html to the header Accept",
		&StatusError{Code: redirect.StatusCode}, resp.Request.URL.Host))
}

func onlyReads(req *http.Request) bool {
	return req.Method == "" || req.Method == http.MethodGet || req.Method == http.MethodHead
}

// sameOrigin reports whether two URLs have the same scheme, host and port. An upgrade from HTTP to HTTPS on the default ports counts too.
func sameOrigin(from, to *url.URL) bool {
	port := func(u *url.URL) string {
		return u.Scheme + ":" + cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	}
	return strings.EqualFold(from.Hostname(), to.Hostname()) && (port(from) == port(to) || port(from) == "http:80" && port(to) == "https:443")
}
