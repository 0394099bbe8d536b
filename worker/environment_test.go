package worker

import (
	"archive/tar"
	"errors"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// TestShippedFiles gives two jobs the same file. The worker fetches it once, however many executors need it.
func TestShippedFiles(t *testing.T) {
	var archive strings.Builder
	w := tar.NewWriter(&archive)
	if err := errors.Join(w.WriteHeader(&tar.Header{Name: "data/table"}), w.Close()); err != nil {
		t.Fatal(err)
	}
	b := newBench(t, nil)
	s := b.master.session()
	s.job("plain", b.plugin, "ok", "read data/table")
	s.start("plain", "plain_0", 0)
	want(t, s.end("plain_0"), fault.User, "no such file")

	b.inLoop(func(a *agent) { a.config.waits.fetch = 0 }) // files may take longer than a plugin
	files := b.master.plugin(archive.String())
	for _, id := range []string{"first", "second"} {
		s.send(&api.MasterMessage{Message: &api.MasterMessage_Job{Job: &api.JobOrder{
			Job: id, Plugin: b.plugin, Args: []string{"ok", "read data/table", "exit 3"}, Environment: &api.Environment{Files: files},
		}}})
		s.start(id, id+"_0", 1)
		want(t, s.end(id+"_0"), fault.User, "exited with code 3")
		s.start(id, id+"_1", 0)
		succeeded(t, s.end(id+"_1"))
	}
	if b.master.fetches != 2 {
		t.Errorf("the plugin and the files were fetched %d times", b.master.fetches)
	}
}

// TestOwnCredentials runs a job with its own key on a worker that has a session token.
func TestOwnCredentials(t *testing.T) {
	t.Setenv("AWS_SESSION_TOKEN", "of-the-worker")
	t.Setenv("AWS_REGION", "eu-west-1")
	b := newBench(t, nil)
	s := b.master.session()
	own := &api.Environment{Variables: [][]byte{[]byte("AWS_ACCESS_KEY_ID=own"), []byte("AWS_SECRET_ACCESS_KEY=own")}}
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Job{Job: &api.JobOrder{Job: "own", Plugin: b.plugin, Args: []string{"environment", "ok"}, Environment: own}}})
	s.start("own", "own_0", 0)
	succeeded(t, s.end("own_0"))
	text := b.logged("own", "environment").Text
	if strings.Contains(text, "of-the-worker") || !strings.Contains(text, "AWS_ACCESS_KEY_ID=own") || !strings.Contains(text, "AWS_REGION=eu-west-1") {
		t.Error(text)
	}
}

// TestLogAttributes masks the secrets in a record's attributes, and drops attributes that are no JSON object.
func TestLogAttributes(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Job{Job: &api.JobOrder{
		Job: "j", Plugin: b.plugin, Args: []string{"ok", `log {"pin":4711,"n":1}`, `log {"cut":`},
		Environment: &api.Environment{Secrets: [][]byte{[]byte("PIN=4711")}},
	}}})
	s.start("j", "j_0", 0)
	s.start("j", "j_1", 1)
	if line := b.logged("j", "pin"); string(line.Attrs) != `{"pin":"***","n":1}` || line.Message != `{"pin":***,"n":1}` {
		t.Errorf("the message is %s, and the attributes are %s", line.Message, line.Attrs)
	}
	if line := b.logged("j", "cut"); line.Attrs != nil {
		t.Errorf("the attributes are %s", line.Attrs)
	}
}
