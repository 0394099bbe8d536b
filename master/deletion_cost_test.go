package master

import (
	"encoding/json"
	"encoding/pem"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"fletch/internal/base/sys/kube"
)

// podServer is a mock of the Kubernetes API that accepts the token "valid".
type podServer struct {
	sync.Mutex
	patched map[string]string // the costs, by pod
}

func (s *podServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.Lock()
	defer s.Unlock()
	var patch struct {
		Metadata struct{ Annotations map[string]string }
	}
	pod, ok := strings.CutPrefix(r.URL.Path, "/api/v1/namespaces/team/pods/")
	switch {
	case !ok, r.Method != http.MethodPatch, r.Header.Get("Content-Type") != "application/merge-patch+json", json.NewDecoder(r.Body).Decode(&patch) != nil:
		w.WriteHeader(http.StatusBadRequest)
	case r.Header.Get("Authorization") != "Bearer valid":
		w.WriteHeader(http.StatusUnauthorized)
	case pod == "w-gone":
		w.WriteHeader(http.StatusNotFound)
	default:
		s.patched[pod] = patch.Metadata.Annotations["controller.kubernetes.io/pod-deletion-cost"]
	}
}

func TestDeletionCosts(t *testing.T) {
	pods, account := &podServer{patched: map[string]string{}}, t.TempDir()
	server := httptest.NewTLSServer(pods)
	defer server.Close()
	mount := func(name, text string) {
		if err := os.WriteFile(filepath.Join(account, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	mount("namespace", "team")
	mount("ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	client, err := kube.New(kube.Config{Server: server.Listener.Addr().String(), Account: account})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()

	stored := deletionCosts{}
	for _, step := range []struct {
		name, token string
		wanted      deletionCosts
		patched     map[string]string
	}{
		{"a new leader", "valid", deletionCosts{"w-a": costIdle, "w-b": costHolder, "w-gone": costBusy, "other": costBusy}, map[string]string{"w-a": "0", "w-b": "2"}},
		{"one change", "valid", deletionCosts{"w-a": costBusy, "w-b": costHolder}, map[string]string{"w-a": "1"}},
		{"a failure", "expired", deletionCosts{"w-b": costIdle}, nil},
		{"the retry", "valid", deletionCosts{"w-b": costIdle}, map[string]string{"w-b": "0"}},
	} {
		mount("token", step.token)
		err := stored.update(t.Context(), client, "w-", step.wanted)
		pods.Lock()
		if (err == nil) != (step.token == "valid") || !maps.Equal(pods.patched, step.patched) {
			t.Errorf("%s: patched %v, want %v: %v", step.name, pods.patched, step.patched, err)
		}
		clear(pods.patched)
		pods.Unlock()
	}
	if len(stored) != 1 {
		t.Errorf("workers that have left are remembered: %v", stored)
	}
}
