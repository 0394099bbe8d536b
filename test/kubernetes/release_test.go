//go:build machines

package kubernetes

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"fletch/client"
	"fletch/test/harness"
	"fletch/test/servers"
)

const (
	chart       = "../../packaging/helm"
	nodeAddress = "10.200.0.1"
)

// try runs a command line without quotes, and returns what it has printed.
func try(format string, args ...any) (string, error) {
	words := strings.Fields(fmt.Sprintf(format, args...))
	var stderr strings.Builder
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", cmd, err, &stderr)
	}
	return strings.TrimSpace(string(out)), err
}

func run(t *testing.T, format string, args ...any) string {
	t.Helper()
	out, err := try(format, args...)
	harness.Must(t, err)
	return out
}

// background runs a command until the test ends, and returns its standard output.
func background(t *testing.T, name string, args ...string) *bufio.Reader {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	cmd := exec.CommandContext(ctx, name, args...)
	out, err := cmd.StdoutPipe()
	t.Cleanup(func() {
		cancel()
		_ = cmd.Wait() // it was killed
	})
	harness.Must(t, err)
	harness.Must(t, cmd.Start())
	return bufio.NewReader(out)
}

// release is the installed chart, with what its user has.
type release struct {
	plugin  string
	store   servers.S3Server
	sandbox string // the kind that jobs get; empty under the default seccomp profile, which permits only Landlock
}

// newRelease follows the guide, in a namespace that enforces the level restricted. The commands then use the Service's address.
func newRelease(t *testing.T) *release {
	t.Helper()
	if os.Getenv("KUBECONFIG") != "/var/lib/node/kubeconfig" {
		t.Fatal("this test must not touch your own cluster: run make kubernetes")
	}
	dir := t.TempDir()
	r := &release{plugin: filepath.Join(dir, "job.so"), store: servers.S3At(t, nodeAddress+":9000")}
	// The image's program can't open the plugins of this build, so jobs have to bring theirs.
	harness.Must(t, harness.BuildFletch(filepath.Join(dir, "fletch"), "-tags=another"))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	t.Setenv("GOCACHE", run(t, "go env GOCACHE"))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	run(t, "fletch build ./testdata/job -o %s", r.plugin)
	harness.Must(t, os.WriteFile(filepath.Join(r.store.Dir, "input"), []byte(strings.Repeat("a b a\n", 1000)), 0o600))

	run(t, "ctr --namespace k8s.io images import ../../dist/fletch-image.tar")
	run(t, "kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
	run(t, "kubectl create -f testdata/service.yaml -f testdata/scaledobjects.yaml")
	run(t, "kubectl create secret generic store --from-literal %s", strings.Join(r.store.Environment, " --from-literal "))
	t.Cleanup(func() { explainFailure(t) })
	install(t)
	logIn(t)
	t.Setenv("FLETCH_TIMEOUT", harness.Timeout.String())
	return r
}

func logIn(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	token := run(t, "kubectl exec svc/fletch -- fletch token create ann --role admin")
	harness.Must(t, os.WriteFile(filepath.Join(dir, "token"), []byte(token), 0o600))
	t.Setenv("FLETCH_SECRET", filepath.Join(dir, "token"))
}

func install(t *testing.T) {
	t.Helper()
	run(t, "helm install fletch %s --values testdata/values.yaml --wait", chart)
	t.Setenv("FLETCH_MASTER", run(t, "kubectl get svc/fletch -o jsonpath={.spec.clusterIP}:7400"))
}

// upgrade changes values, and waits until only the new pods are left.
func upgrade(t *testing.T, values string) {
	t.Helper()
	run(t, "helm upgrade fletch %s --reuse-values --set %s --wait --timeout 10m", chart, values)
	harness.Eventually(t, "the old pods are gone", func() bool { return run(t, "kubectl get pods -o jsonpath={..deletionTimestamp}") == "" })
}

// forward lets the test's commands use a port-forward.
func forward(t *testing.T, target string) {
	t.Helper()
	var address string
	_, err := fmt.Fscanf(background(t, "kubectl", "port-forward", "--address", "127.0.0.1", target, ":7400"), "Forwarding from %s", &address)
	harness.Must(t, err)
	t.Setenv("FLETCH_MASTER", address)
}

func status(t *testing.T) (s client.Status) {
	t.Helper()
	harness.Must(t, json.Unmarshal([]byte(run(t, "fletch cluster status --json")), &s))
	return s
}

// awaitWorkers waits until exactly n workers take tasks.
func awaitWorkers(t *testing.T, n int) {
	t.Helper()
	harness.Eventually(t, fmt.Sprint(n, " workers are ready"), func() bool {
		ready := 0
		for _, w := range status(t).Workers {
			if w.State == "ready" {
				ready++
			}
		}
		return ready == n
	})
}

func explainFailure(t *testing.T) {
	t.Helper()
	if t.Failed() {
		t.Log(try("kubectl get pods -o wide"))
		t.Log(try("kubectl events --types Warning"))
		t.Log(try("kubectl logs --selector app.kubernetes.io/instance=fletch --ignore-errors --prefix --tail 30"))
	}
}
