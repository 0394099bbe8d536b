package main

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/html"

	"fletch/engine"
	"fletch/engine/httpcall"
)

// agent is the name under which sites know this crawler.
const agent = "fletch-crawl"

// maxPage is how much of a response is read, in bytes.
const maxPage = 2 << 20

// client follows no redirect, which could lead to another host or a forbidden page. It becomes a link instead.
var client = &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

// get returns a response unless its status asks for another try. The caller closes its body.
func get(ctx context.Context, link string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, link, nil)
	if err != nil {
		return nil, engine.Final(err)
	}
	req.Header.Set("User-Agent", agent)
	resp, err := client.Do(req)
	if err == nil && (resp.StatusCode == http.StatusTooManyRequests || resp.StatusCode >= 500) {
		defer resp.Body.Close()
		return nil, httpcall.Check(resp)
	}
	return resp, err
}

// fetch fetches a page. A status such as 404 is a result, so it is saved like any other.
func fetch(ctx context.Context, link string) (page, error) {
	resp, err := get(ctx, link)
	if err != nil {
		return page{}, err
	}
	defer resp.Body.Close()
	p := page{URL: link, Status: resp.StatusCode}
	if to := resp.Header.Get("Location"); to != "" {
		p.addLink(resp.Request.URL, to)
	}
	if p.Status == http.StatusOK && strings.Contains(resp.Header.Get("Content-Type"), "html") {
		root, err := html.Parse(io.LimitReader(resp.Body, maxPage))
		if err != nil {
			return page{}, err
		}
		p.read(resp.Request.URL, root)
	}
	slices.Sort(p.Links)
	p.Links = slices.Compact(p.Links)
	return p, nil
}

// read takes the title and the links from a document.
func (p *page) read(base *url.URL, root *html.Node) {
	for n := range root.Descendants() {
		if n.Type == html.ElementNode && n.Data == "title" && n.FirstChild != nil && p.Title == "" {
			p.Title = strings.ToValidUTF8(strings.TrimSpace(n.FirstChild.Data), "?")
		}
		for _, a := range n.Attr {
			if n.Data == "a" && a.Key == "href" {
				p.addLink(base, a.Val)
			}
		}
	}
}

func (p *page) addLink(base *url.URL, text string) {
	if link, ok := resolve(base, text); ok {
		p.Links = append(p.Links, link)
	}
}

// resolve returns one spelling for the ways to write the URL of a page, so that it is fetched once.
func resolve(base *url.URL, text string) (link string, ok bool) {
	u, err := base.Parse(strings.TrimSpace(text))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return "", false
	}
	u.Host, u.User, u.Fragment = strings.ToLower(u.Host), nil, ""
	if u.Path == "" {
		u.Path = "/"
	}
	if !utf8.ValidString(u.RawQuery) { // JSON can't hold such bytes, and String escapes them only in other parts
		u.RawQuery = u.Query().Encode()
	}
	return u.String(), true
}

// hostOf returns the host and port of a URL that resolve has returned.
func hostOf(link string) string {
	_, rest, _ := strings.Cut(link, "://")
	host, _, _ := strings.Cut(rest, "/")
	return host
}

// originOf returns such a URL without its path.
func originOf(link string) string {
	scheme, _, _ := strings.Cut(link, "://")
	return scheme + "://" + hostOf(link)
}
