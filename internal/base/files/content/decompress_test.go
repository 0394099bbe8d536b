package content

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"encoding/hex"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"
)

// The line "a,b", compressed by programs for which Go has no encoder.
const (
	bzip2Line = "425a683931415926535903433ae000000151000010000430002000219a68334d173c5dc914e142400d0ceb80"
	xzLine    = "fd377a585a000004e6d6b4460200210116000000742fe5a3010003612c620a000f3f2aecc5dd331600011c046f2c9cc1" +
		"1fb6f37d010000000004595a"
)

func unhex(t *testing.T, digits string) string {
	t.Helper()
	stored, err := hex.DecodeString(digits)
	if err != nil {
		t.Fatal(err)
	}
	return string(stored)
}

func pack[W io.WriteCloser](t *testing.T, newWriter func(io.Writer) W, text string) string {
	t.Helper()
	var stored bytes.Buffer
	w := newWriter(&stored)
	if _, err := io.WriteString(w, text); errors.Join(err, w.Close()) != nil {
		t.Fatal("the encoder failed")
	}
	return stored.String()
}

func readText(t *testing.T, stored string) (string, error) {
	n := min(len(stored), HeadBytes)
	text, err := Decompress(t.Context(), []byte(stored[:n]), strings.NewReader(stored[n:]), HeadBytes+1)
	return string(text), err
}

func TestDecompress(t *testing.T) {
	const line = "a,b\n"
	long := strings.Repeat(line, HeadBytes)
	member := pack(t, gzip.NewWriter, line)
	for name, c := range map[string]struct{ stored, want string }{
		"empty":       {},
		"plain":       {stored: long, want: long[:HeadBytes]},
		"like zlib":   {stored: "x^2,y\n", want: "x^2,y\n"},
		"gzip":        {stored: member + member, want: line + line},
		"padded gzip": {stored: member + strings.Repeat("\x00", 2*HeadBytes), want: line},
		"truncated":   {stored: member[:len(member)-2], want: line},
		"no text":     {stored: member[:8], want: member[:8]},
		"long":        {stored: pack(t, gzip.NewWriter, long), want: long[:HeadBytes+1]},
		"zlib":        {stored: strings.Repeat(pack(t, zlib.NewWriter, line), 2), want: line + line},
		"zstd":        {stored: strings.Repeat(string(zstd.EncodeTo(nil, []byte(line))), 2), want: line + line},
		"bzip2":       {stored: strings.Repeat(unhex(t, bzip2Line), 2), want: line + line},
		"xz":          {stored: strings.Repeat(unhex(t, xzLine), 2), want: line + line},
	} {
		if text, err := readText(t, c.stored); text != c.want || err != nil {
			t.Errorf("%s: %d bytes %.20q, %v", name, len(text), text, err)
		}
	}
}

func TestDecompressReturnsTheErrorOfARead(t *testing.T) {
	start := []byte(pack(t, gzip.NewWriter, "a,b\n"))[:12]
	_, err := Decompress(t.Context(), start, iotest.ErrReader(iotest.ErrTimeout), HeadBytes)
	if !errors.Is(err, iotest.ErrTimeout) {
		t.Errorf("got %v", err)
	}
}

func TestDecompressReleasesItsWindow(t *testing.T) {
	stored := unhex(t, xzLine)
	var calls sync.WaitGroup
	for range 40 { // more than fit at once
		calls.Go(func() {
			if text, err := readText(t, stored); text != "a,b\n" || err != nil {
				t.Errorf("got %q, %v", text, err)
			}
		})
	}
	calls.Wait()
	if !windows.TryAcquire(2 * MaxWindowBytes) {
		t.Fatal("a window is still in use")
	}
	windows.Release(2 * MaxWindowBytes)
}
