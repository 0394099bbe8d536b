//go:build integration

package cli

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/sys/kerneltest"
	"fletch/test/harness"
	"fletch/test/internal/clitest"
)

// descriptor refers to a blob of an OCI image.
type descriptor struct {
	Digest string
	Size   int
}

// verified returns the path of the blob, after checking its digest and size.
func (d descriptor) verified(t *testing.T, layout string) string {
	t.Helper()
	path := filepath.Join(layout, "blobs", strings.Replace(d.Digest, ":", "/", 1))
	if blob := contentOf(t, path); digestOf(blob) != d.Digest || len(blob) != d.Size {
		t.Fatalf("the blob of %+v has digest %s and %d bytes", d, digestOf(blob), len(blob))
	}
	return path
}

func digestOf(blob []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(blob)) }

func contentOf(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	harness.Must(t, err)
	return data
}

func outputOf(t *testing.T, name string, args ...string) []byte {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
	return out
}

// TestImage unpacks the container image as a runtime would, and runs a plugin with nothing but its files.
func TestImage(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	t.Parallel()
	layout, root, fletch := t.TempDir(), t.TempDir(), clitest.Fletch()
	outputOf(t, "../../packaging/image.sh", fletch, layout+"/image.tar")
	outputOf(t, "tar", "-C", layout, "-xf", layout+"/image.tar")

	var index struct{ Manifests [1]descriptor }
	var manifest struct {
		Config descriptor
		Layers [1]descriptor
	}
	var image struct {
		Config struct {
			User            string
			Env, Entrypoint []string
		}
		RootFS struct {
			DiffIDs [1]string `json:"diff_ids"`
		}
	}
	harness.Must(t, json.Unmarshal(contentOf(t, layout+"/index.json"), &index))
	harness.Must(t, json.Unmarshal(contentOf(t, index.Manifests[0].verified(t, layout)), &manifest))
	harness.Must(t, json.Unmarshal(contentOf(t, manifest.Config.verified(t, layout)), &image))
	layer := manifest.Layers[0].verified(t, layout)
	if sum := digestOf(outputOf(t, "zcat", layer)); sum != image.RootFS.DiffIDs[0] || image.Config.User != "65532:65532" {
		t.Errorf("the layer has digest %s, and the image is %+v", sum, image)
	}

	outputOf(t, "tar", "-C", root, "-xf", layer)
	for _, file := range []string{"zoneinfo/Asia/Tokyo", "doc/fletch/copyright", "doc/libc6/copyright", "common-licenses/LGPL-2.1"} {
		contentOf(t, root+"/usr/share/"+file)
	}
	if !x509.NewCertPool().AppendCertsFromPEM(contentOf(t, root+"/etc/ssl/certs/ca-certificates.crt")) {
		t.Error("the image has no CA certificates")
	}

	run(t, ".", clitest.Environment, fletch, "build", "../../examples/wordcount", "-o", root+"/job.so")
	const enter = `cd "$0" && mkdir proc dev && mount --rbind /proc proc && mount --rbind /dev dev && exec unshare --root . "$@"`
	counts := outputOf(t, "env", slices.Concat([]string{"-i"}, image.Config.Env, []string{"unshare", "-rm", "sh", "-c", enter, root},
		[]string{"/bin/sh", "-c", `echo a b a | "$0" run --quiet /job.so --input - --output -`}, image.Config.Entrypoint)...)
	if !strings.Contains(string(counts), "a,2\n") {
		t.Errorf("the job has printed %q", counts)
	}
}
