package warcio

import (
	"strings"
	"testing"
)

const (
	status  = "HTTP/1.1 200 OK\r\n"
	chunked = status + "Transfer-Encoding: Chunked\r\n\r\n"
	gzipped = status + "content-encoding: gzip\r\n\r\n"
)

func TestResponse(t *testing.T) {
	page := gz(t, "page")
	for name, c := range map[string]struct {
		header             Header
		content, want, err string
	}{
		"sloppy":            {content: "HTTP/2  200\nno colon\nContent-Length: 1\nContent-Encoding: utf-8\n\npage", want: "page"},
		"interim":           {content: "HTTP/1.1 100 Continue\r\n\r\n" + status + "\r\npage", want: "page"},
		"revisit":           {content: gzipped},
		"chunks":            {content: chunked + "1;a=b\r\np\r\n3 \nage\n0\r\nA: b\r\n\r\n", want: "page"},
		"already joined":    {content: chunked + "<p>\n", want: "<p>\n"},
		"already inflated":  {content: gzipped + "page", want: "page"},
		"members":           {content: gzipped + page + page + "<!-- -->", want: "pagepage"},
		"raw deflate":       {content: status + "Content-Encoding: deflate\r\n\r\n" + page[10:len(page)-8], want: "page"},
		"declared cut":      {header: "WARC-Truncated: length\r\n", content: chunked + "9\r\npage", want: "page"},
		"declared gzip cut": {header: "WARC-Truncated: length\r\n", content: gzipped + page[:len(page)-8], want: "page"},
		"cut":               {content: chunked + "4\r\npage\r\n", err: "unexpected EOF"},
		"wrong chunk":       {content: chunked + "1\r\npage\r\n0\r\n", err: "size of a chunk"},
		"checksum":          {content: gzipped + page[:len(page)-1] + "x", err: "checksum"},
		"bomb":              {content: gzipped + strings.Repeat(gz(t, strings.Repeat("x", 1<<20)), 17), err: "more than 16 MiB"},
		"layers":            {content: status + "Content-Encoding: br,br,br,br,br\r\n\r\nx", err: "5 encodings"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := Record{Header: c.header, Content: c.content}.Response()
			if expectError(t, err, c.err); got.Status != 200 || got.Body != c.want {
				t.Errorf("got %d %.40q, want %q", got.Status, got.Body, c.want)
			}
		})
	}
	if _, err := (Record{Content: "example.com. 300 IN A"}).Response(); err != ErrNotHTTP {
		t.Errorf("a DNS record gives %v", err)
	}
}

func TestHeader(t *testing.T) {
	h := Header("A: 1\r\n\tB: 2\r\nb :3\r\nB: 4")
	if a, b, c := h.Get("a"), h.Get("B"), h.Get("c"); a != "1 B: 2" || b != "3" || c != "" {
		t.Errorf("got %q, %q, %q", a, b, c)
	}
}

func FuzzResponse(f *testing.F) {
	f.Add(chunked + "1\r\na\r\n0\r\n\r\n")
	f.Add(gzipped + gz(f, "page"))
	f.Fuzz(func(t *testing.T, content string) {
		if got, err := (Record{Content: content}).Response(); err != nil && got.Body != "" {
			t.Errorf("%v comes with a body", err)
		}
	})
}

func TestResponseOfASegment(t *testing.T) {
	_, err := Record{Header: "WARC-Segment-Number: 1\r\n", Content: "HTTP/1.1 200 OK\r\n\r\nhalf"}.Response()
	expectError(t, err, "only a segment")
}
