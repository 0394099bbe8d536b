package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestReportOfAFile names things that may be a journal: the directory of a job may have the name of an abbreviated ID.
func TestReportOfAFile(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("FLETCH_MASTER", "")
	if err := os.Mkdir("wordcount", 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"journal": `{"event":"job","format":1}` + "\n", "words": "the words\n", "none": ""} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{"journal": "", "words": "words is not the journal of a job", "none": "none is not the journal of a job", "wordcount": "cluster"} {
		var out bytes.Buffer
		err := app(&out, &out).Run([]string{"fletch", "job", "report", name})
		if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "is a directory")) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
}

// TestReportOfAnOldJournal names a journal that an earlier job has left. A job that does not run must not get the report of that one.
func TestReportOfAnOldJournal(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("FLETCH_JOURNAL", filepath.Join(t.TempDir(), "journal"))
	if err := os.WriteFile(os.Getenv("FLETCH_JOURNAL"), []byte(`{"event":"job","format":1}`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := app(&out, &out).Run([]string{"fletch", "run", "--report", "report.html", "./none"}); err == nil || !strings.Contains(err.Error(), "no directory") {
		t.Error(err)
	}
	if _, err := os.Stat("report.html"); err == nil {
		t.Errorf("the job did not run, but has a report:\n%s", &out)
	}
}

// TestReportToUnwritablePath names files that can't be written. The command fails before it runs the job, which may take hours.
func TestReportToUnwritablePath(t *testing.T) {
	t.Chdir(t.TempDir())
	for path, want := range map[string]string{"nowhere/job.html": "write the report: nowhere/job.html: no such file or directory", ".": "write the report: . is a directory"} {
		var out bytes.Buffer
		if err := app(&out, &out).Run([]string{"fletch", "run", "--report", path, "./none"}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", path, err)
		}
	}
}
