package master

import (
	"net/http"
	"strings"
	"testing"

	"fletch/test/loopback"
)

func TestNoStack(t *testing.T) {
	for want, address := range map[string]string{
		"its reason":      logServer(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "its reason", http.StatusConflict) }),
		"does not answer": loopback.Address(),
	} {
		if _, err := fetchStack(t.Context(), newWorkerClient(nil, stackTimeout), address, "job", "attempt"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
