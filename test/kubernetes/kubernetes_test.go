//go:build machines

// Package kubernetes installs the image and the Helm chart on a real node, and operates the release as the guide describes. make kubernetes runs
// the tests: isolate.sh shields the machine, and node.sh starts Kubernetes. go test leaves them out, because they need root.
package kubernetes

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/test/harness"
)

const getSecret = "kubectl get secret/fletch -o jsonpath={.data.secret}"

func TestRelease(t *testing.T) {
	r := newRelease(t)
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"forward", r.portForward},
		{"rights", rights},
		{"leader", r.deleteLeader},
		{"worker", r.deleteWorker},
		{"shrink", r.shrink},
		{"upgrade", r.replaceAllPods},
		{"values", checkValues},
		{"autoscale", r.autoscale},
		{"reinstall", r.reinstall},
		{"restore", r.restore},
		{"pool", r.addPool},
		{"rotate", rotate},
	} {
		if !t.Run(step.name, step.run) {
			break
		}
	}
}

func (r *release) portForward(t *testing.T) {
	for i, target := range []string{"svc/fletch", "fletch-master-0", "fletch-master-1", "fletch-master-2"} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			forward(t, target)
			r.submit(t).finish(t)
		})
	}
	forward(t, "svc/fletch")
	if list := run(t, "fletch node list"); !strings.Contains(list, "landlock: jobs can't read the cluster's secret") {
		t.Errorf("the list does not say what the sandbox hides:\n%s", list)
	}
	harness.Eventually(t, "the jobs have left no zombies", func() bool { return !strings.Contains(run(t, "ps -u 65532 -o state="), "Z") })
}

// rights checks that a worker's pod can administer neither the cluster nor Kubernetes.
func rights(t *testing.T) {
	if _, err := try("kubectl exec deployment/fletch-worker -- fletch token create bob --role admin"); err == nil || !strings.Contains(err.Error(), "it is a worker credential") {
		t.Errorf("a worker asks for a token: %v", err)
	}
	for question, want := range map[string]string{"master patch pods": "no", "master get secrets": "no", "worker patch pods": "no"} {
		if got, _ := try("kubectl auth can-i --as system:serviceaccount:default:fletch-%s", question); got != want {
			t.Errorf("may a %s: %q", question, got)
		}
	}
}

func (r *release) deleteLeader(t *testing.T) {
	j := r.hold(t)
	leader, _, _ := strings.Cut(status(t).Leader, ".")
	run(t, "kubectl delete pod %s", leader)
	j.finish(t)
	run(t, "kubectl rollout status statefulset/fletch-master --timeout 5m")
	run(t, "kubectl wait pdb/fletch-master pdb/fletch-worker --for jsonpath={.status.disruptionsAllowed}=1 --timeout 5m")
}

// deleteWorker scales down to one worker, which therefore has the blocks, scales up, and deletes that worker's pod.
func (r *release) deleteWorker(t *testing.T) {
	upgrade(t, "worker.replicas=1")
	awaitWorkers(t, 1)
	holder := run(t, "kubectl get pods --selector app.kubernetes.io/component=worker -o name")
	j := r.hold(t)
	upgrade(t, "worker.replicas=3")
	awaitWorkers(t, 3)
	run(t, "kubectl delete %s", holder)
	j.finish(t)
	awaitWorkers(t, 3)
}

// shrink scales down to one worker while a job runs. The worker with the blocks must stay.
func (r *release) shrink(t *testing.T) {
	const holders = `kubectl get pods -o jsonpath={.items[?(@.metadata.annotations.controller\.kubernetes\.io/pod-deletion-cost=="2")].metadata.name}`
	upgrade(t, "master.podDeletionCost=true")
	// An upgrade without the value keeps the right.
	run(t, "helm upgrade fletch %s --values testdata/values.yaml --set worker.replicas=3 --wait", chart)
	awaitWorkers(t, 3)
	harness.Eventually(t, "no pod is marked as a holder", func() bool { return run(t, holders) == "" })
	j := r.hold(t)
	harness.Eventually(t, "one pod is marked as a holder", func() bool { return len(strings.Fields(run(t, holders))) == 1 })
	holder := run(t, holders)
	upgrade(t, "worker.replicas=1")
	awaitWorkers(t, 1)
	if now := run(t, holders); now != holder {
		t.Errorf("the blocks have moved from %s to %q", holder, now)
	}
	j.finish(t)
	upgrade(t, "worker.replicas=3")
}

// replaceAllPods upgrades the release to another image while a job runs.
func (r *release) replaceAllPods(t *testing.T) {
	secret, j := run(t, getSecret), r.hold(t)
	run(t, "ctr --namespace k8s.io images tag %s localhost/fletch:next", run(t, "kubectl get statefulset -o jsonpath={..image}"))
	upgrade(t, "image.tag=next,metrics.enabled=true")
	j.finish(t)
	if run(t, getSecret) != secret {
		t.Error("the secret has changed")
	}
	for pod := range strings.Lines(run(t, "kubectl get pods --no-headers -o custom-columns=:.spec..image,:.status..restartCount")) {
		if strings.Join(strings.Fields(pod), " ") != "localhost/fletch:next 0" {
			t.Errorf("a pod has this image and number of restarts: %s", pod)
		}
	}
}

// checkValues has the checks of values that need an API server.
func checkValues(t *testing.T) {
	if _, err := try("helm upgrade fletch %s --reuse-values --set master.replicas=5", chart); err == nil || !strings.Contains(err.Error(), "must stay 3") {
		t.Errorf("more masters: %v", err)
	}
	file := filepath.Join(t.TempDir(), "objects.yaml")
	harness.Must(t, os.WriteFile(file, []byte(run(t, template+" --values testdata/everything.yaml --namespace other")), 0o600))
	run(t, "kubectl create namespace other")
	run(t, "kubectl create --dry-run=server --validate=strict -f %s", file)
}

// reinstall starts all masters at once, with their volumes and new IP addresses. The token works only if state and secret have survived. Then
// it gives the workers a seccomp profile that permits namespaces.
func (r *release) reinstall(t *testing.T) {
	run(t, "helm uninstall fletch --cascade foreground --wait")
	install(t)
	harness.Must(t, os.WriteFile("/var/lib/kubelet/seccomp/fletch.json", []byte(`{"defaultAction": "SCMP_ACT_ALLOW"}`), 0o600))
	upgrade(t, "worker.podSecurityContext.seccompProfile.type=Localhost,worker.podSecurityContext.seccompProfile.localhostProfile=fletch.json")
	r.sandbox = "namespaces"
	r.submit(t).finish(t)
}

// restore replaces the volumes of all masters, as docs/guide/recover.md describes.
func (r *release) restore(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("FLETCH_SECRET", fetchSecret(t))

	forward(t, "pod/fletch-master-0")
	jobs := len(status(t).Jobs)
	run(t, "fletch master backup --stale %s/backup", dir)
	run(t, "kubectl scale statefulset fletch-master --replicas 0")
	run(t, "kubectl delete pvc data-fletch-master-0 data-fletch-master-1 data-fletch-master-2")
	run(t, "kubectl scale statefulset fletch-master --replicas 3")
	run(t, "kubectl rollout status statefulset fletch-master --timeout 5m")
	forward(t, "service/fletch")
	run(t, "fletch master restore %s/backup", dir)
	if restored := len(status(t).Jobs); restored != jobs {
		t.Errorf("%d of %d jobs are restored", restored, jobs)
	}
	r.submit(t).finish(t)
}

// addPool installs the chart anew, and adds a pool of workers and a network policy to it.
func (r *release) addPool(t *testing.T) {
	run(t, "helm uninstall fletch --cascade foreground --wait")
	run(t, "kubectl delete secret,pvc --selector app.kubernetes.io/instance=fletch")
	install(t)
	logIn(t)
	upgrade(t, "commonLabels.team=data,worker.disk.limit=2Gi,pools.gpu.replicas=1,networkPolicy.enabled=true")
	awaitWorkers(t, 2+1)
	r.sandbox = ""
	r.submit(t, "--label", "gpu").finish(t)
}

// rotate takes the first step of a rotation of the key. The workers' credential must follow.
func rotate(t *testing.T) {
	const getCredential = "kubectl get secret/fletch-credential -o jsonpath={.data.secret}"
	old, file := run(t, getCredential), fetchSecret(t)
	run(t, "fletch secret rotate %s", file)
	secret, err := os.ReadFile(file)
	harness.Must(t, err)
	run(t, `kubectl patch secret/fletch --patch {"data":{"secret":%q}}`, base64.StdEncoding.EncodeToString(secret))
	run(t, "kubectl annotate pods --all rotated=true") // so that the kubelet updates their volumes now
	harness.Eventually(t, "the credential has changed", func() bool { return run(t, getCredential) != old })
}

// fetchSecret returns a file with the cluster's secret.
func fetchSecret(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "secret")
	secret, err := base64.StdEncoding.DecodeString(run(t, getSecret))
	harness.Must(t, err)
	harness.Must(t, os.WriteFile(file, secret, 0o600))
	return file
}
