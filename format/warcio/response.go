package warcio

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zlib"
	"github.com/klauspost/compress/zstd"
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
// early is not an error if the record has the header WARC-Truncated.
func (r Record) Response() (Response, error) {
	resp, ok := parseResponse(r.Content)
	for ok && resp.Status < 200 && strings.HasPrefix(resp.Body, "HTTP/") { // such as 100 Continue
		resp, ok = parseResponse(resp.Body)
	}
	if !ok {
		return Response{}, ErrNotHTTP
	}
	body, encodings := resp.Body, encodingsOf(resp.Header)
	if resp.Body = ""; len(encodings) > maxEncodings {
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

// gzipReaders saves allocating a decoder, which is larger than most pages.
var gzipReaders = sync.Pool{New: func() any { return new(gzip.Reader) }}

// decode removes one encoding. It returns a body unchanged if that does not begin as the encoding demands, because some crawlers decode
// bodies and keep the headers. It also ignores names that are no encodings, such as "none" and "utf-8".
func decode(body, encoding string) (_ string, err error) {
	var plain io.Reader
	switch in := strings.NewReader(body); {
	case body == "":
		return "", nil
	case encoding == "chunked":
		return unchunk(body)
	case (encoding == "gzip" || encoding == "x-gzip") && strings.HasPrefix(body, "\x1f\x8b"):
		z := gzipReaders.Get().(*gzip.Reader)
		defer gzipReaders.Put(z)
		plain, err = gzipMembers{z, in}, z.Reset(in)
	case encoding == "zstd" && strings.HasPrefix(body, "\x28\xb5\x2f\xfd"):
		plain, err = zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxBodyBytes))
	case encoding == "deflate":
		if plain, err = zlib.NewReader(in); err != nil { // many servers leave out the zlib header
			plain, err = flate.NewReader(strings.NewReader(body)), nil
		}
	case encoding == "br":
		plain = brotli.NewReader(in)
	case encoding == "compress", encoding == "x-compress", encoding == "dcb", encoding == "dcz":
		return "", errors.ErrUnsupported
	default:
		return body, nil
	}
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(io.LimitReader(plain, maxBodyBytes+1))
	if len(text) > maxBodyBytes {
		return "", fmt.Errorf("it has more than %d MiB", maxBodyBytes>>20)
	}
	return string(text), err
}

// gzipMembers ignores what follows the last member, such as a comment that a cache has appended.
type gzipMembers struct {
	z  *gzip.Reader
	in *strings.Reader
}

func (m gzipMembers) Read(p []byte) (int, error) {
	m.z.Multistream(false)
	n, err := m.z.Read(p)
	if errors.Is(err, io.EOF) && m.z.Reset(m.in) == nil {
		err = nil
	}
	return n, err
}

// unchunk joins the chunks of a body. It ignores their extensions and the trailer.
func unchunk(body string) (string, error) {
	var out strings.Builder
	for rest := body; ; {
		line, data, complete := strings.Cut(rest, "\n")
		line, _, _ = strings.Cut(line, ";")
		size, err := strconv.ParseUint(trim(line), 16, 31)
		switch {
		case out.Len() == 0 && (err != nil || !complete):
			return body, nil //nolint:nilerr // the crawler has removed the chunks, but not their header
		case err == nil && size == 0:
			return out.String(), nil
		case !complete || err == nil && int(size) > len(data):
			return out.String() + data, io.ErrUnexpectedEOF
		case err != nil:
			return "", fmt.Errorf("%.20q is not the size of a chunk", line)
		}
		out.Grow(len(data))
		out.WriteString(data[:size])
		rest = strings.TrimPrefix(strings.TrimPrefix(data[size:], "\r"), "\n")
	}
}
