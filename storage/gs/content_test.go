package gs

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"fletch/internal/base/files/object"
	"fletch/internal/base/plan"
)

// TestDamagedContent reads an object whose bytes are damaged on their way, as its checksum tells.
func TestDamagedContent(t *testing.T) {
	const text = "damaged"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Goog-Hash", "crc32c="+sum([]byte("correct")))
		w.Header().Set("Content-Range", fmt.Sprintf("bytes 0-%d/%d", len(text)-1, len(text)))
		w.WriteHeader(http.StatusPartialContent)
		if _, err := io.WriteString(w, text); err != nil {
			t.Error(err)
		}
	}))
	defer server.Close()
	t.Setenv("STORAGE_EMULATOR_HOST", server.URL)
	c, err := open(t.Context(), "bucket", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.(*client).http.CloseIdleConnections()
	f := object.ReadAhead(t.Context(), c, "1", plan.FileRange{Path: "x", Length: int64(len(text)), Size: int64(len(text))})
	if n, err := f.ReadAt(make([]byte, len(text)), 0); err == nil || !strings.Contains(err.Error(), "checksum") {
		t.Errorf("%d bytes, %v", n, err)
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
}
