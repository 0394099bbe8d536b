package warcio

import (
	"fmt"
	"strings"
	"testing"

	"github.com/andybalholm/brotli"

	"fletch/internal/base/files/storagetest"
)

func TestBodiesThatAreDecodedAlready(t *testing.T) {
	bodies := []string{
		"0;north;4\n1;south;5\n", "0;north;4\r\n", "12;north;4\r\n", "0\n", "0\r\n1\r\n", "0\n\nzero\n", "42\n",
		"1\n20\n", "1\n2\n0\n5\n", "1\r\n2\r\n3\r\n4\r\n5\r\n", "cafe\nbar\n", "1\r\n00:01 --> 00:02\r\nHello\r\n\r\n",
		"<p>Gr\xfc\xdfe</p>", "\xff\xfe<\x00p\x00>\x00", "GIF89a\x01\x00\x01\x00", "\x89PNG\r\n\x1a\n\x00\x00", "x^2",
	}
	for first := ' '; first <= '~'; first++ { // it has the type of the first block
		bodies = append(bodies, string(first)+`"name": "Grüße", "list": [1, 2, 3]}`)
	}
	for _, encoding := range []string{"chunked", "gzip", "zstd", "deflate", "br", "compress"} {
		for _, body := range bodies {
			if got, err := decode(body, encoding); err != nil || got != body {
				t.Errorf("%s: %q becomes %q, %v", encoding, body, got, err)
			}
		}
	}
}

func TestChunksWithIrregularEnds(t *testing.T) {
	for _, want := range []string{"7", "hello", "1;2"} {
		for _, extension := range []string{"", ";x", ";x=y"} {
			for _, end := range []string{"", "\r\n", "\r\n\x00", "\r\n\r\n\x00", "\r\nA: b", "\r\n\r\nHTTP/1.1"} {
				body := fmt.Sprintf("%x%s\r\n%s\r\n0%s", len(want), extension, want, end)
				if got, err := decode(body, "chunked"); err != nil || got != want {
					t.Errorf("%q becomes %q, %v", body, got, err)
				}
			}
		}
	}
}

func TestUnknownBinaryBody(t *testing.T) {
	body := strings.Repeat("\x07\x12\x00\x00value", 30)
	for _, encoding := range []string{"deflate", "br"} {
		if got, err := decode(body, encoding); err != nil || got != body {
			t.Errorf("%s: got %q, %v", encoding, got, err)
		}
	}
}

func TestCutBodies(t *testing.T) {
	var br strings.Builder
	w := brotli.NewWriter(&br)
	w.Write([]byte(page))
	w.Close()
	zipped := gz(t, page)
	for encoding, body := range map[string]string{
		"chunked": fmt.Sprintf("9\r\n%s\r\n%x\r\n%s\r\n0", page[:9], len(page)-9, page[9:]),
		"gzip":    zipped,
		"deflate": zipped[10 : len(zipped)-8],
		"zstd":    string(storagetest.Zip(t, ".zst", []byte(page))),
		"br":      br.String(),
	} {
		if got, err := decode(body, encoding); err != nil || got != page {
			t.Errorf("%s: got %q, %v", encoding, got, err)
		}
		for n := 3; n < len(body); n++ { // fewer bytes may be a text
			if got, err := decode(body[:n], encoding); err == nil && got != page {
				t.Errorf("%s: %q becomes %q", encoding, body[:n], got)
			}
		}
	}
}
