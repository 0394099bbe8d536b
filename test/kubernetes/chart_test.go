//go:build machines

package kubernetes

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"fletch"
	"fletch/test/harness"
)

// These tests need Helm, but no node: go test -tags=machines -run=TestChart ./test/kubernetes

const template = "helm template fletch " + chart + " --values testdata/values.yaml"

// field returns the JSON of what a path such as spec.ports.0 leads to, without quotes. An element of a list may be given by its name.
func field(value any, path string) string {
	for key := range strings.SplitSeq(path, ".") {
		object, _ := value.(map[string]any)
		list, _ := value.([]any)
		value = object[key]
		for i, element := range list {
			if key == strconv.Itoa(i) || key == field(element, "name") {
				value = element
			}
		}
	}
	text, _ := json.Marshal(value)
	return strings.ReplaceAll(string(text), `"`, "")
}

func TestChartObjects(t *testing.T) {
	objects := map[string]any{}
	for document := range strings.SplitSeq(run(t, template+" --values testdata/everything.yaml"), "\n---\n") {
		var object any
		harness.Must(t, yaml.Unmarshal([]byte(document), &object))
		name := field(object, "kind") + strings.TrimPrefix(field(object, "metadata.name"), "fletch")
		if objects[name] != nil || field(object, "metadata.labels.team") != "data" || field(object, "metadata.annotations.owner") != "ann" {
			t.Errorf("%s exists twice, or lacks the common metadata: %s", name, field(object, "metadata"))
		}
		objects[name] = object
	}
	const pod, container = ".spec.template.spec.", ".spec.template.spec.containers.0."
	selector := func(component string) string {
		return fmt.Sprintf("{matchLabels:{app.kubernetes.io/component:%s,app.kubernetes.io/instance:fletch,app.kubernetes.io/name:fletch}}", component)
	}
	for _, c := range []struct{ path, want string }{
		// Released, and immutable.
		{"Deployment-worker.spec.selector", selector("worker")},
		{"StatefulSet-master.spec.selector", selector("master")},
		{"StatefulSet-master.spec.volumeClaimTemplates.0.metadata", "{name:data}"},

		{"StatefulSet-master" + container + "image", "localhost/fletch:" + fletch.Version + "@sha256:" + strings.Repeat("0", 64)},
		{"StatefulSet-master" + container + "env.FLETCH_WORKER_KINDS.value", ":512MiB a100,gpu,zone=b:32GiB:dedicated large:786432MiB same:512MiB"},
		{"StatefulSet-master" + pod + "automountServiceAccountToken", "false"},
		{"Role-master", "null"},

		{"Deployment-worker" + container + "args", "[--listen=:7401,--metrics-listen=:7402,--slots=8]"},
		{"Deployment-worker-gpu" + container + "args", "[--listen=:7401,--metrics-listen=:7402,--dedicated=true,--labels=a100,gpu,zone=b,--memory=32GiB,--slots=8]"},
		{"Deployment-worker-gpu" + container + "securityContext", "{allowPrivilegeEscalation:false,capabilities:{drop:[ALL]},readOnlyRootFilesystem:false}"},
		{"Deployment-worker-gpu.spec.selector", selector("worker-gpu")},
		{"Deployment-worker-gpu.spec.template.metadata.labels.team", "data"},
		{"Deployment-worker-gpu" + pod + "topologySpreadConstraints.0.labelSelector", selector("worker-gpu")},
		{"Deployment-worker-gpu" + pod + "runtimeClassName", "nvidia"},
		{"Deployment-worker-gpu" + pod + "initContainers.0.name", "first"},
		{"Deployment-worker-gpu" + pod + "nodeSelector", "null"},
		{"Deployment-worker-same" + pod + "nodeSelector", "{type:plain}"},
		{"Deployment-worker-gpu" + pod + "serviceAccountName", "fletch-worker"},
		{"Deployment-worker-gpu" + pod + "volumes.secret.secret.secretName", "fletch-credential"},
		{"Deployment-worker-fixed" + pod + "serviceAccountName", "fletch-worker-fixed"},
		{"ServiceAccount-worker-fixed.metadata.annotations.role", "other"},
		{"Deployment-worker-removed", "null"},

		{"Deployment-worker" + pod + "volumes.data.emptyDir", "{sizeLimit:10Gi}"},
		{"Deployment-worker" + container + "env.FLETCH_DISK.value", "9216MiB"},
		{"Deployment-worker-large" + container + "env.FLETCH_DISK.value", "4291MiB"},
		{"Deployment-worker" + container + "resources.requests.ephemeral-storage", "10Gi"},
		{"Deployment-worker-gpu" + container + "resources.requests.ephemeral-storage", "1Gi"},
		{"Deployment-worker-fixed" + container + "resources.requests.ephemeral-storage", "null"},

		{"Deployment-worker-gpu.spec.replicas", "null"},
		{"Deployment-worker-fixed.spec.replicas", "0"},
		{"ScaledObject-worker-fixed", "null"},
		{"ScaledObject-worker.spec.minReplicaCount", "1"},
		{"ScaledObject-worker-gpu.spec.minReplicaCount", "0"},
		{"ScaledObject-worker-gpu.spec.maxReplicaCount", "4"},
		{"ScaledObject-worker-gpu.spec.triggers.0.authenticationRef", "{name:login}"},
		{"ScaledObject-worker-gpu.spec.triggers.0.metadata.authModes", "bearer"},

		{"NetworkPolicy-master.spec.policyTypes", "[Ingress,Egress]"},
		{"NetworkPolicy-credential.spec.egress", "[{ports:[{port:6443}]}]"},
		{"NetworkPolicy-master.spec.ingress.1", "{from:[{podSelector:{}}],ports:[{port:7400}]}"},
		{"NetworkPolicy-worker-gpu.spec.podSelector", selector("worker-gpu")},
		{"NetworkPolicy-worker-gpu.spec.ingress.0.ports", "[{port:7401}]"},
		{"NetworkPolicy-worker-gpu.spec.ingress.1", "{from:[{namespaceSelector:{}}],ports:[{port:7402}]}"},
		{"NetworkPolicy-worker-gpu.spec.egress.2", "{ports:[{port:443}]}"},
	} {
		if got := field(objects, c.path); got != c.want {
			t.Errorf("%s is %s, want %s", c.path, got, c.want)
		}
	}
}

func TestChartPatchesPodsOnlyIfAsked(t *testing.T) {
	for values, want := range map[string]bool{
		"":                                  false,
		"--is-upgrade":                      false,
		"--set master.podDeletionCost=true": true,
	} {
		objects := run(t, template+" --show-only templates/master.yaml %s", values)
		for _, part := range []string{"resources: [pods]", "FLETCH_WORKER_PODS", "automountServiceAccountToken: true"} {
			if got := strings.Contains(objects, part); got != want {
				t.Errorf("with %q, the masters have %q: %t", values, part, got)
			}
		}
	}
}

func TestChartErrors(t *testing.T) {
	for _, c := range []struct{ values, want string }{
		{"image.repository=", "set image.repository"},
		{"image.digest=abc", "digest"},
		{"worker.replica=5", "not allowed"},
		{"pools.gpu.replica=5", "not allowed"},
		{"pools.GPU.replicas=5", "GPU"},
		{"pools." + strings.Repeat("a", 41) + ".replicas=5", "shorter name for the pool"},
		{"master.settings.slots=1", "master.settings.slots is not a flag of fletch master"},
		{"worker.settings.memroy=1GiB", "worker.settings.memroy is not a flag"},
		{"pools.gpu.settings.slot=1", "pools.gpu.settings.slot is not a flag"},
		{"pools.gpu.settings.labels=A100", `"A100" is not a label`},
		{"worker.settings.dedicated=true,autoscaling.enabled=true", "needs a label"},
		{"worker.disk.limit=10GiB", "write it like 100Gi"},
		{"pools.gpu.autoscaling.enabled=true", "set autoscaling.prometheus"},
		{"networkPolicy.enabled=true,metrics.enabled=true", "set networkPolicy.metricsFrom"},
	} {
		if _, err := try(template+" --set %s", c.values); err == nil || !strings.Contains(strings.Replace(err.Error(), c.values, "", 1), c.want) {
			t.Errorf("%s: %v, want %q", c.values, err, c.want)
		}
	}
}
