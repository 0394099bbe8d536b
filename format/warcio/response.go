package warcio

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// Response is an HTTP response.
type Response struct {
	Status int    `fletch:"status"`
	Header Header `fletch:"header"`
	Body   string `fletch:"body"` // in the page's own character set, or binary
}

// A crawl contains bodies that were made to exhaust their reader.
const (
	maxBodyBytes = 16 << 20 // after decompression
	maxEncodings = 4
)

// ErrNotHTTP means that a record has no HTTP response. Some crawlers also store DNS lookups and FTP transfers as responses.
var ErrNotHTTP = errors.New("the record does not hold an HTTP response")

// Response parses the content of a record of the type "response" or "revisit". It removes the encodings chunked, gzip, deflate, br and zstd
// from the body. If that is damaged or decompresses to more than 16 MiB, the error comes with the status and the header. A body that ends
// early is not an error if the record has the header WARC-Truncated. A body that the crawler has decoded under its
// original headers is returned as it is stored. The first segment of a divided record is an error.
//
// Two kinds of decoded body can't be told from damage, and are errors. One is binary data of an unknown format under
// deflate or br. The other is a text under chunked whose first line ends in CRLF and is a hexadecimal number larger
// than the rest.
func (r Record) Response() (Response, error) {
	resp, ok := parseResponse(r.Content)
	for ok && resp.Status < 200 && strings.HasPrefix(resp.Body, "HTTP/") { // such as 100 Continue
		resp, ok = parseResponse(resp.Body)
	}
	if !ok {
		return Response{}, ErrNotHTTP
	}
	body, encodings := resp.Body, encodingsOf(resp.Header)
	resp.Body = ""
	if r.Header.Get("WARC-Segment-Number") != "" {
		return resp, errors.New("the record has only a segment of the HTTP body: join it with its continuations")
	}
	if len(encodings) > maxEncodings {
		return resp, fmt.Errorf("the HTTP body has %d encodings", len(encodings))
	}
	for _, encoding := range slices.Backward(encodings) {
		var err error
		body, err = decode(body, encoding)
		if err != nil && (!errors.Is(err, io.ErrUnexpectedEOF) || r.Header.Get("WARC-Truncated") == "") {
			return resp, fmt.Errorf("decode the HTTP body from %s: %w", encoding, err)
		}
	}
	resp.Body = body
	return resp, nil
}

// parseResponse accepts more than net/http, as browsers do. It ignores Content-Length, which is often wrong: the record ends the body.
func parseResponse(message string) (_ Response, ok bool) {
	first, rest, _ := strings.Cut(strings.TrimLeft(message, "\r\n"), "\n")
	_, code, _ := strings.Cut(first, " ")
	code, _, _ = strings.Cut(trim(code), " ")
	status, err := strconv.Atoi(code)
	if !strings.HasPrefix(first, "HTTP/") || err != nil {
		return Response{}, false
	}
	end := 0
	for line := range strings.Lines(rest) {
		if line == "\r\n" || line == "\n" {
			return Response{status, Header(rest[:end]), rest[end+len(line):]}, true
		}
		end += len(line)
	}
	return Response{Status: status, Header: Header(rest)}, true
}

// encodingsOf returns the encodings of a body in the order in which they were applied.
func encodingsOf(h Header) []string {
	var content, transfer []string
	for name, value := range h.All() {
		if sameName(name, "Content-Encoding") {
			content = append(content, value)
		} else if sameName(name, "Transfer-Encoding") {
			transfer = append(transfer, value)
		}
	}
	return strings.FieldsFunc(strings.ToLower(strings.Join(append(content, transfer...), ",")), func(r rune) bool { return r == ',' || r <= ' ' })
}
