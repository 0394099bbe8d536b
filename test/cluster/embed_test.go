//go:build integration

package cluster

import (
	"encoding/json"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"fletch/report"
	"fletch/test/harness"
	"fletch/test/servers"
)

// checkEmbeddings relies on the sample, which consists of pairs with a similar meaning.
const checkEmbeddings = `
import sys, numpy, pyarrow.parquet
column = pyarrow.parquet.read_table(sys.argv[1])["embedding"]
assert column.type.list_size == 384 and column.type.value_type == pyarrow.float32(), column.type
vectors = numpy.array(column.to_pylist())
similarity = vectors @ vectors.T
assert numpy.allclose(similarity.diagonal(), 1) and list(similarity.argsort()[:, -2]) == [1, 0, 3, 2, 5, 4], similarity
`

// TestEmbed runs examples/embed with the real model. The test downloads that, because only it has the variables that configure the hub's client.
func TestEmbed(t *testing.T) {
	t.Parallel()
	python, dir := servers.Python(t, example(t, "embed/requirements.txt")), t.TempDir()
	output := func(cmd *exec.Cmd) []byte {
		t.Helper()
		var stderr strings.Builder
		cmd.Dir, cmd.Stderr = example(t, "embed"), &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
		}
		return out
	}
	model := output(exec.CommandContext(t.Context(), python, "-c", `import os, embed
paths = [embed.find("Xenova/all-MiniLM-L6-v2", name) for name in ("tokenizer.json", "onnx/model.onnx")]
print(os.path.dirname(paths[0]), end="")`))
	c, job := sharedCluster(t), []string{plugin(t, "embed"), "--python", python, "--model", string(model), "--input", "documents", "--output"}
	for _, command := range []string{"run", "submit"} {
		var summary report.Job
		args := slices.Concat([]string{command, "--json", "--file", "embed.py", "--env", "OMP_NUM_THREADS=1"}, job, []string{dir + "/" + command})
		harness.Must(t, json.Unmarshal(output(c.Command(t.Context(), args...)), &summary))
		if summary.PeakMemoryBytes < 150<<20 {
			t.Errorf("%s: a peak of %d bytes does not include the model", command, summary.PeakMemoryBytes)
		}
	}
	harness.Same(t, dir+"/submit", dir+"/run")
	output(exec.CommandContext(t.Context(), python, "-c", checkEmbeddings, dir+"/submit"))
}
