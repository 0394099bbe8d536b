package dashboard

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
)

// reading tells how much of a report was written when its journal has been read.
type reading struct {
	io.Reader
	page *bytes.Buffer
	then int
}

func (r *reading) Read(p []byte) (int, error) {
	r.then = r.page.Len()
	return r.Reader.Read(p)
}

// TestReport has a long journal, which is never in memory as a whole.
func TestReport(t *testing.T) {
	journal := make([]byte, 4<<20)
	rand.NewChaCha8([32]byte{}).Read(journal)
	var page bytes.Buffer
	from := &reading{Reader: bytes.NewReader(journal), page: &page}
	if err := Report(&page, from); err != nil {
		t.Fatal(err)
	}
	if from.then < len(journal) {
		t.Errorf("%d bytes of the page were written when %d had been read", from.then, len(journal))
	}
	before, rest, _ := strings.Cut(page.String(), `<script type="text/plain" id="journal">`)
	data, after, _ := strings.Cut(rest, "</script>")
	z, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(data)))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(z); err != nil || !bytes.Equal(got, journal) {
		t.Errorf("the page has %d bytes of the journal, %v", len(got), err)
	}
	if !strings.HasPrefix(before, "<!doctype html>") || !strings.HasSuffix(after, "</html>\n") {
		t.Errorf("the page begins with %.50q and ends with %q", before, after[max(0, len(after)-50):])
	}
}

// TestReportOfNothing writes nothing if there is no journal, so that a server can still say so.
func TestReportOfNothing(t *testing.T) {
	var page bytes.Buffer
	missing := errors.New("there is none")
	from, to := io.Pipe()
	to.CloseWithError(missing)
	if err := Report(&page, from); !errors.Is(err, missing) || page.Len() > 0 {
		t.Errorf("%v, %d bytes", err, page.Len())
	}
}
