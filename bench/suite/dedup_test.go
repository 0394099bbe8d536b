//go:build integration

package suite

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestDedupChecker lets the example's checker accept its output, and refuse spoiled ones. It needs pyarrow, but not datatrove.
func TestDedupChecker(t *testing.T) {
	must := func(result string, err error) string {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return result
	}
	ctx, c, output := t.Context(), newConfig(t), filepath.Join(t.TempDir(), "out")
	interpreter, shards := must(installPython(ctx, c.Module)), must(crawl(ctx, c))
	must(goRun(ctx, c.Repository, "run", "./examples/dedup", "--wet", shards+"/wet", "--json", shards+"/json", "--output", output))
	newJudge := func() *dedupJudge { return newDedupJudge(ctx, c, interpreter, shards) }
	judge := newJudge()
	if err := judge.Check(output); err != nil || judge.own.near == 0 {
		t.Fatalf("%q: %v", judge.own.counts, err)
	}
	for want, spoil := range map[string]string{
		"kept twice": "cp kept/part-00000.parquet kept/part-1.parquet",
		"nothing of": "rm kept/part-00000.parquet",
		"poor ones":  "sed -i 1d rejected/part-00000.jsonl",
	} {
		cmd := exec.Command("sh", "-c", spoil)
		cmd.Dir = t.TempDir()
		must("", os.CopyFS(cmd.Dir, os.DirFS(output)))
		must("", cmd.Run())
		if err := newJudge().Check(cmd.Dir); err == nil || !strings.Contains(err.Error(), want) || judge.Check(cmd.Dir) == nil {
			t.Errorf("%s: %v", spoil, err)
		}
	}
}
