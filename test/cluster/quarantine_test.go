//go:build integration

package cluster

import (
	"bytes"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"

	"fletch/test/harness"
)

// TestQuarantine runs a job that quarantines failing records. The result must be that of an input without them.
func TestQuarantine(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	dir, job := t.TempDir(), plugin(t, "spoiled")
	writeWords(t, dir+"/good.txt")
	good, err := os.ReadFile(dir + "/good.txt")
	harness.Must(t, err)
	middle := bytes.IndexByte(good[len(good)/2:], '\n') + len(good)/2 + 1
	spoiled := strings.Join([]string{"spoiled at once\n", string(good[:middle]), "spoiled later\nrotten\n", string(good[middle:]), "rotten\nspoiled at last"}, "")
	harness.Must(t, os.WriteFile(dir+"/spoiled.txt", []byte(spoiled), 0o600))

	c.Run(t, 0, "run", "--quiet", "--partitions", "3", job, "--input", dir+"/good.txt", "--output", dir+"/want")
	id := c.Detach(t, "--partitions", "3", "--max-failed-records", "4", job, "--input", dir+"/spoiled.txt", "--output", dir+"/got")
	warned := c.Run(t, 0, "job", "wait", "--quiet", id).Stderr
	if !strings.HasPrefix(warned, "warning: quarantined 4 records") || strings.Count(warned, "\n") != 1 {
		t.Errorf("with --quiet, standard error has %q", warned)
	}
	if !maps.EqualFunc(harness.Parts(t, dir+"/got"), harness.Parts(t, dir+"/want"), bytes.Equal) {
		t.Error("the parts differ from those of an input without the records")
	}
	lines, err := os.ReadFile(dir + "/got/_quarantine.jsonl")
	harness.Must(t, err)
	for _, want := range []string{
		`"offset":0,"record":"spoiled at once"`, `"record":"spoiled later"`, `"record":"spoiled at last"`,
		`"error":"panic: it is rotten","position":"\d+ of partition \d","record":{"key":"rotten","value":2}`,
	} {
		if !regexp.MustCompile(want).Match(lines) {
			t.Errorf("the quarantine has no %s:\n%s", want, lines)
		}
	}
	if j := c.Job(t, id); bytes.Count(lines, []byte("\n")) != 4 || j.FailedRecords != 4 || j.Stages[0].FailedRecords != 3 || j.Quarantine != dir+"/got/_quarantine.jsonl" {
		t.Errorf("%d records are quarantined in %q, %d of them by the first stage; the file has\n%s", j.FailedRecords, j.Quarantine, j.Stages[0].FailedRecords, lines)
	}
	if status := c.Run(t, 0, "job", "status", id).Stdout; !strings.Contains(status, "quarantined 4 records") {
		t.Errorf("the status does not tell of them:\n%s", status)
	}

	harness.Must(t, os.WriteFile(dir+"/spoiled.txt.gz", []byte("\x1f\x8b\x08\x00"), 0o600))
	id = c.Detach(t, "--partitions", "3", "--max-failed-records", "60%", job, "--input", dir+"/spoiled.*", "--output", dir+"/share")
	c.Run(t, 0, "job", "wait", "--quiet", id)
	if status := c.Run(t, 0, "job", "status", id).Stdout; !strings.Contains(status, "quarantined 1 file (4 B lost) and 4 records") {
		t.Errorf("the status does not say what was lost:\n%s", status)
	}
	if !maps.EqualFunc(harness.Parts(t, dir+"/share"), harness.Parts(t, dir+"/want"), bytes.Equal) {
		t.Error("the parts differ from those of an input without the file")
	}

	for limit, want := range map[string]string{
		"0.00001%": `stage \d would lose .*% of its input \(3 of \d+ records\)`,
		"0":        `Process \(spoiled/main.go:\d+\), at the record .*/spoiled.txt byte \d+ \("spoiled .*"\): it is spoiled`,
		"3":        `too many records fail: the job may set 3 aside`,
	} {
		r := c.Run(t, 1, "submit", "--quiet", "--max-failed-records", limit, job, "--input", dir+"/spoiled.txt", "--output", dir+"/none")
		if !regexp.MustCompile(want).MatchString(r.Stderr) {
			t.Errorf("with a limit of %s: no error that matches %s\n%s", limit, want, r.Stderr)
		}
	}
}
