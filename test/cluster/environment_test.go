//go:build integration

package cluster

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/auth/trust"
	"fletch/internal/base/sys/kerneltest"
	"fletch/test/harness"
)

// apiKey changes when it is escaped or quoted. Its parts do not.
const apiKey = `Zq7xW2kp9R/v+"=hT4mB8nc3L`

// carelessUser has what the job careless needs in a working directory.
type carelessUser struct {
	*harness.Cluster
	dir, job string
}

func newCarelessUser(t *testing.T, c *harness.Cluster) *carelessUser {
	t.Helper()
	u := &carelessUser{c, t.TempDir(), plugin(t, "careless")}
	files := map[string]string{"data/table.txt": "table", "show.sh": "#!/bin/sh\nprintf %s \"$API_KEY\"\n"}
	for i := range 8 {
		files[fmt.Sprint("in/", i)] = fmt.Sprintln(i)
	}
	for name, text := range files {
		harness.Must(t, os.MkdirAll(filepath.Dir(u.dir+"/"+name), 0o700))
		harness.Must(t, os.WriteFile(u.dir+"/"+name, []byte(text), 0o700))
	}
	return u
}

// start runs fletch with the flags that give the job its environment, checks the exit code, and returns all that it has printed.
func (u *carelessUser) start(t *testing.T, code int, command, output string, args ...string) string {
	t.Helper()
	cmd := u.Command(t.Context(), slices.Concat(strings.Fields(command),
		strings.Fields("--env MODEL=small,fast --secret-env API_KEY --file data --file ./show.sh --partitions 4"),
		[]string{u.job, "--input", "in", "--output", output}, args)...)
	cmd.Dir, cmd.Env = u.dir, append(cmd.Env, "API_KEY="+apiKey)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		t.Fatalf("fletch %s: %v, want exit code %d\n%s", command, err, code, out)
	}
	return strings.TrimSpace(string(out))
}

// wantResult checks that the job's functions, and the program that they start, have found everything.
func (u *carelessUser) wantResult(t *testing.T, output string) {
	t.Helper()
	text := bytes.Join(slices.Collect(maps.Values(harness.Parts(t, u.dir+"/"+output))), nil)
	if n := bytes.Count(text, fmt.Appendf(nil, " table small,fast %x\n", sha256.Sum256([]byte(apiKey)))); n != 8 {
		t.Errorf("%s has %d good lines:\n%s", output, n, text)
	}
}

var keyParts = []string{apiKey[:8], apiKey[len(apiKey)-8:]}

func wantNoKey(t *testing.T, where, text string) {
	t.Helper()
	wantNone(t, keyParts, where, text)
}

func wantNone(t *testing.T, secrets []string, where, text string) {
	t.Helper()
	for _, part := range secrets {
		if at := strings.Index(text, part); at >= 0 {
			t.Errorf("the secret is in %s: %q", where, text[max(0, at-100):min(len(text), at+50)])
		}
	}
}

func wantNoKeyBelow(t *testing.T, dirs ...string) {
	t.Helper()
	wantNoneBelow(t, keyParts, dirs...)
}

func wantNoneBelow(t *testing.T, secrets []string, dirs ...string) {
	t.Helper()
	for _, dir := range dirs {
		harness.Must(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.Type().IsRegular() {
				var text []byte
				text, err = os.ReadFile(path)
				wantNone(t, secrets, path, string(text))
			}
			if errors.Is(err, fs.ErrNotExist) { // the cluster is running
				return nil
			}
			return err
		}))
	}
}

// TestSecretStaysHidden runs a job that succeeds, fails, quarantines a record, has a failed call and crashes, and looks for its secret everywhere.
func TestSecretStaysHidden(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	t.Parallel()
	u := newCarelessUser(t, ownCluster(t))
	for _, test := range []struct {
		output, flags, args string
		code                int
		shows               []string
	}{
		{"good", "", "", 0, []string{"key=***", "printed ***", `cut "***`, "calls with ***", "the key *** is old"}},
		{"failed", "", "--fail 3", 1, []string{`refused the key "***"`}},
		{"quarantined", "--max-failed-records 1", "--fail 3", 0, []string{"quarantined 1 record"}},
		{"asked", "", "--fail 3 --failed refused", 0, []string{"piped with ***", "the service has refused ***"}},
		{"crashed", "", "--crash", 1, []string{"panic: crashed with ***"}},
	} {
		id := u.start(t, 0, "submit --detach "+test.flags, test.output, strings.Fields(test.args)...)
		shown := fmt.Sprint(u.Run(t, test.code, "job", "wait", id), u.Run(t, 0, "job", "status", "--json", id), u.Run(t, 0, "job", "logs", id),
			u.Run(t, 0, "job", "explain", id), u.Run(t, 0, "master", "audit"))
		for _, page := range []string{"", "/journal", "/logs", "/report"} {
			shown += ask(t, u.Cluster, "jobs/"+id+page)
		}
		wantNoKey(t, "what is shown of the job "+test.output, shown)
		for _, want := range test.shows {
			if !strings.Contains(shown, want) {
				t.Errorf("the job %s does not show %s", test.output, want)
			}
		}
		if strings.Contains(shown, "working directory are deleted") {
			t.Errorf("the job %s is warned of the files that it has shipped", test.output)
		}
	}
	u.wantResult(t, "good")
	wantNoKeyBelow(t, u.Dir, u.dir)

	u.start(t, 0, "run", "local")
	u.wantResult(t, "local")
	for _, flags := range []string{"--json", "--max-failed-records 1"} {
		code := map[bool]int{true: 1}[flags == "--json"]
		wantNoKey(t, "the output of fletch run", u.start(t, code, "run --journal journal "+flags, "local-failed", "--fail", "3"))
		wantNoKeyBelow(t, u.dir)
	}
	if out := u.start(t, 1, "run", "local-crashed", "--crash"); !strings.Contains(out, "panic: crashed with ***") {
		t.Errorf("a crash under fletch run: %s", out)
	}
	harness.Must(t, os.WriteFile(u.dir+"/in/key", []byte(apiKey), 0o600))
	if out := u.start(t, 0, "run --quiet", "-"); !strings.Contains(out, apiKey+" table small") {
		t.Errorf("fletch run has changed a record on standard output: %s", out)
	}
	if out := u.start(t, 2, "submit", "never", "--fail", "x"+apiKey); !strings.Contains(out, "API_KEY is also in the job's arguments") {
		t.Errorf("a secret among the arguments: %s", out)
	}
}

// TestEnvironmentOfOneJob runs a job without an environment while another one with an environment waits on the same workers.
func TestEnvironmentOfOneJob(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	t.Parallel()
	u := newCarelessUser(t, ownCluster(t))
	id := u.start(t, 0, "submit --detach", "out", "--wait", u.dir+"/free")
	harness.Eventually(t, "the job runs", func() bool { return strings.Contains(u.Run(t, 0, "job", "logs", id).Stdout, "printed") })
	other := u.Command(t.Context(), "submit", u.job, "--input", "in", "--output", "other")
	other.Dir = u.dir
	if out, _ := other.CombinedOutput(); !strings.Contains(string(out), "ship the file with fletch submit --file") { // the text says how it has failed
		t.Errorf("a job without files: %s", out)
	}

	// With the files, it finds no variable.
	other = u.Command(t.Context(), "submit", "--file", "data", "--file", "show.sh", u.job, "--input", "in/0", "--output", "other")
	other.Dir, other.Env = u.dir, append(other.Env, "API_KEY="+apiKey)
	harness.Must(t, other.Run())
	text := bytes.Join(slices.Collect(maps.Values(harness.Parts(t, u.dir+"/other"))), nil)
	if want := fmt.Sprintf("0 table  %x\n", sha256.Sum256(nil)); string(text) != want {
		t.Errorf("a job without variables has found %q", text)
	}
	// Jobs can read a worker's plugins, so the archives must not be among them.
	archives, err := filepath.Glob(u.Dir + "/w*/files/*")
	harness.Must(t, err)
	for _, path := range archives {
		if _, err := os.Stat(filepath.Join(path, "../../plugins", filepath.Base(path))); err == nil {
			t.Errorf("%s is also a plugin", path)
		}
		if strings.Contains(ask(t, u.Cluster, "jobs/"+id+"/journal")+ask(t, u.Cluster, "jobs/"+id), filepath.Base(path)) {
			t.Errorf("the API shows the name of %s", path)
		}
	}
	if len(archives) == 0 {
		t.Error("no worker has an archive")
	}

	fletch.KillExecutors(t, u.Workers...) // the next ones get everything again
	harness.Must(t, os.WriteFile(u.dir+"/free", nil, 0o600))
	u.Run(t, 0, "job", "wait", "--quiet", id)
	u.wantResult(t, "out")
}

// TestSecretOutlastsRotation replaces the cluster's key while a job waits, and then restarts all masters. Its calls have started an executor on
// each worker. These keep running, so they also need new tickets for the blocks of the other worker.
func TestSecretOutlastsRotation(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	t.Parallel()
	state := t.TempDir()
	path := state + "/fletch/secret"
	old, err := trust.New()
	harness.Must(t, err)
	harness.Must(t, trust.Create(path, old))
	harness.Must(t, harness.WriteWorkerCredential(path))
	u := newCarelessUser(t, fletch.Cluster(t, harness.Size{Masters: 3, Workers: 2, Memory: "512MiB", Slots: 2,
		Environment: []string{"XDG_STATE_HOME=" + state, "FLETCH_CONFIG=" + path + ".toml"}}))
	id := u.start(t, 0, "submit --detach", "out", "--wait", u.dir+"/free", "--failed", "none")
	harness.Eventually(t, "the job runs", func() bool { return strings.Contains(u.Run(t, 0, "job", "logs", id).Stdout, "printed") })

	rotate := func() {
		u.Run(t, 0, "secret", "rotate", path)
		harness.Must(t, os.WriteFile(path+".worker", []byte(u.Run(t, 0, "secret", "worker", path).Stdout), 0o600))
	}
	rotate()
	last, err := trust.Read(path)
	for range 2 {
		harness.Must(t, err)
		last, _, err = last.Rotated()
	}
	harness.Must(t, err)
	awaitKey(t, u.Cluster, last, true)
	rotate()
	u.start(t, 0, "submit", "meanwhile")
	rotate()
	awaitKey(t, u.Cluster, old, false)
	u.start(t, 0, "submit", "afterwards")

	for _, m := range u.Masters {
		fletch.Kill(t, m.PID)
	}
	harness.Must(t, u.Up())
	harness.Must(t, os.WriteFile(u.dir+"/free", nil, 0o600))
	u.Run(t, 0, "job", "wait", "--quiet", id)
	u.wantResult(t, "out")
	wantNoKeyBelow(t, u.Dir)
}

// awaitKey waits until all processes accept a secret, or none does.
func awaitKey(t *testing.T, c *harness.Cluster, secret *trust.Secret, accepted bool) {
	t.Helper()
	creds := trust.NewCredentials(trust.Identity{Role: trust.Owner, Name: "test"}, func() *trust.Secret { return secret })
	client := http.Client{Timeout: harness.Timeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: creds.Dialer(harness.Timeout)}}
	for _, p := range c.Processes() {
		harness.Eventually(t, p.ID+" has read the secret", func() bool {
			reply, err := client.Get("http://" + p.Address + "/livez")
			return (err == nil && reply.Body.Close() == nil) == accepted
		})
	}
}

func TestSecretsNeedProtection(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		settings []string
		refusal  string
	}{
		{[]string{"FLETCH_INSECURE=true"}, "this cluster is open"},
		{[]string{"FLETCH_UNCONFINED=true"}, "--unconfined-secrets"},
		{[]string{"FLETCH_UNCONFINED=true", "FLETCH_UNCONFINED_SECRETS=true"}, ""},
	} {
		u := newCarelessUser(t, fletch.Cluster(t, harness.Size{Masters: 1, Workers: 1, Memory: "256MiB", Environment: test.settings}))
		if test.refusal == "" {
			u.start(t, 0, "submit", "out")
			u.wantResult(t, "out")
		} else if out := u.start(t, 1, "submit", "out"); !strings.Contains(out, test.refusal) {
			t.Errorf("with %s: %s", test.settings, out)
		}
	}
}
