//go:build integration

package cluster

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"fletch/internal/base/auth/trust"
	"fletch/internal/base/sys/kerneltest"
	"fletch/internal/cluster/api"
	"fletch/test/harness"
)

// as runs fletch for another user of this machine, who has another home and perhaps a token.
func as(t *testing.T, c *harness.Cluster, home, secret string, args ...string) (code int, said string) {
	t.Helper()
	cmd := c.Command(t.Context(), args...)
	cmd.Env = append(cmd.Env, "HOME="+home, "FLETCH_SECRET="+secret)
	text, err := cmd.CombinedOutput()
	if _, ended := err.(*exec.ExitError); err != nil && !ended {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(text)
}

// TestUnauthenticated has other users of the machine use a cluster that is not theirs: one who has no cluster, and one who has an own one. They are
// refused at once, and not after the time for which a command looks for a leader. The masters log nothing about it.
func TestUnauthenticated(t *testing.T) {
	t.Parallel()
	c := fletch.Cluster(t, harness.Size{Masters: 1, Workers: 1})
	job := plugin(t, "unruly")
	log := func() string {
		text, err := os.ReadFile(filepath.Join(c.Dir, "logs", c.Masters[0].ID+".log"))
		harness.Must(t, err)
		return string(text)
	}
	before := log()
	owner := t.TempDir()
	if code, said := as(t, c, owner, "", "secret", "create", owner+"/.local/state/fletch/secret"); code != 0 {
		t.Fatal(said)
	}
	for _, home := range []string{t.TempDir(), owner} {
		for _, line := range []string{
			"cluster status", "job list", "job status x-0123456789", "job cancel x-0123456789", "job logs x-0123456789", "job explain x-0123456789", "node list",
			"node drain w1", "master list", "master add m2 127.0.0.1:1", "master remove m1", "master audit", "token list", "token create ann", "token revoke 0123456789ab",
			"submit " + job + " --output " + home + "/out",
		} {
			words := strings.Fields(line)
			words = append(append(words[:1:1], "--timeout", "10m"), words[1:]...)
			if words[0] != "submit" {
				words = append(strings.Fields(line)[:2:2], append([]string{"--timeout", "10m"}, strings.Fields(line)[2:]...)...)
			}
			code, said := as(t, c, home, "", words...)
			if code != 1 || !regexp.MustCompile(`this cluster wants to know who you are|does not belong to this cluster, or has another secret`).MatchString(said) {
				t.Errorf("%s: exit code %d: %s", line, code, said)
			}
		}
	}
	stalled := regexp.MustCompile(`msg="(a worker is silent|worker (dis)?connected)"`) // by a busy machine
	for line := range strings.Lines(strings.TrimPrefix(log(), before)) {
		if !stalled.MatchString(line) {
			t.Errorf("the master has logged %s", line)
		}
	}
}

// TestTokens has people use a cluster in all roles.
func TestTokens(t *testing.T) {
	t.Parallel()
	c := fletch.Cluster(t, harness.Size{Masters: 3, Workers: 1})
	dir, home := t.TempDir(), t.TempDir()
	token := func(name, role string, more ...string) string {
		path := filepath.Join(dir, name)
		text := c.Run(t, 0, append([]string{"token", "create", "--role", role}, append(more, name)...)...).Stdout
		harness.Must(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	tokens := map[string]string{"ann": token("ann", "submit"), "bob": token("bob", "submit"), "eve": token("eve", "read"), "sue": token("sue", "admin")}
	job := plugin(t, "unruly")
	submit := []string{"submit", "--detach", job, "--wait", dir + "/free", "--output", dir + "/out"}
	code, id := as(t, c, home, tokens["ann"], submit...)
	if id = strings.TrimSpace(id); code != 0 {
		t.Fatal(id)
	}
	for _, test := range []struct{ who, line, want string }{
		{"ann", "job status " + id, "^unruly"}, {"bob", "job status " + id, "there is no job"}, {"eve", "job status " + id, "^unruly"}, {"sue", "job status " + id, "^unruly"},
		{"ann", "job list", id}, {"eve", "job list", id + ".*ann from 127"},
		{"bob", "job cancel " + id, "there is no job"}, {"eve", "job cancel " + id, "eve has the role read"}, {"bob", "job logs " + id, "there is no job"},
		{"eve", "submit " + job + " --output " + dir + "/none", "eve has the role read"},
		{"ann", "node drain w1", "ann has the role submit"}, {"ann", "token list", "ann has the role submit"}, {"sue", "token list", "ann +submit"},
		{"sue", "user set anm --weight 2", "no token has the name"}, {"ann", "master audit", "which may not do that: use a token with the role admin"},
		{"sue", "master audit", "ann from 127.*submit"},
		{"ann", "job cancel " + id, ""},
	} {
		if _, said := as(t, c, home, tokens[test.who], strings.Fields(test.line)...); !regexp.MustCompile("(?s)" + test.want).MatchString(said) {
			t.Errorf("%s: %s: %q, want %s", test.who, test.line, said, test.want)
		}
	}
	if code, said := as(t, c, home, tokens["bob"], "job", "list"); code != 0 || strings.Contains(said, id) {
		t.Errorf("bob sees ann's job: %s", said)
	}
	if !slices.ContainsFunc(c.Masters, func(m harness.Process) bool { // the leader may have changed
		return m.Metric(t, `fletch_master_requests_total{call="Submit",user="ann"}`) == 1
	}) {
		t.Error("no master has counted ann's job")
	}

	// Tokens that have ended, or never were.
	list := c.Run(t, 0, "token", "list").Stdout
	c.Run(t, 0, "token", "revoke", regexp.MustCompile(`(\w+) +ann`).FindStringSubmatch(list)[1])
	short := token("tom", "read", "--valid", "1s")
	text, err := os.ReadFile(tokens["bob"])
	harness.Must(t, err)
	forged := filepath.Join(dir, "forged")
	harness.Must(t, os.WriteFile(forged, append(text[:len(text)-5:len(text)-5], "AAAA\n"...), 0o600))
	for path, want := range map[string]string{tokens["ann"]: "your token ended", short: "your token ended", forged: "does not know your token"} {
		harness.Await(t, func() error {
			if code, said := as(t, c, home, path, "job", "list"); code != 1 || !strings.Contains(said, want) {
				return fmt.Errorf("%s: exit code %d: %s", path, code, said)
			}
			return nil
		})
	}
	foreign := fletch.Cluster(t, harness.Size{Masters: 1, Workers: 1, Environment: []string{"HOME=" + home}})
	if code, said := as(t, foreign, home, tokens["bob"], "job", "list"); code != 1 || !strings.Contains(said, "has another secret: check the address, or ask for a new token") {
		t.Errorf("another cluster: exit code %d: %s", code, said)
	}
}

// pages says what each path answers to GET: without a token and with one, without encryption and with it, and to whoever has the secret.
var pages = []struct {
	path                                      string
	anonymous, hidden, open, reader, owner    int // on a master
	anonymousW, hiddenW, openW, readerW, ownW int // on a worker
}{
	{"/livez", 200, 200, 200, 200, 200, 200, 200, 200, 200, 200},
	{"/readyz", 200, 200, 200, 200, 200, 200, 200, 200, 200, 200},
	{"/metrics", 403, 403, 200, 200, 200, 403, 403, 403, 403, 200}, // nobody can read what passes between two processes of this machine
	{"/", 200, 200, 200, 200, 200, 404, 404, 404, 404, 404},
	{"/page.js", 200, 200, 200, 200, 200, 404, 404, 404, 404, 404},
	{"/style.css", 200, 200, 200, 200, 200, 404, 404, 404, 404, 404},
	{"/api/v1/cluster", 401, 401, 200, 200, 200, 404, 404, 404, 404, 404},
	{"/api/v1/cluster/usage", 401, 401, 200, 200, 200, 404, 404, 404, 404, 404},
	{"/api/v1/demand", 401, 401, 200, 200, 200, 404, 404, 404, 404, 404},
	{"/api/v1/jobs", 401, 401, 200, 200, 200, 404, 404, 404, 404, 404},
	{"/api/v1/jobs/none", 401, 401, 404, 404, 404, 404, 404, 404, 404, 404},
	{"/api/v1/jobs/none/journal", 401, 401, 404, 404, 404, 404, 404, 404, 404, 404},
	{"/api/v1/jobs/none/logs", 401, 401, 404, 404, 404, 404, 404, 404, 404, 404},
	{"/api/v1/jobs/none/stack", 401, 401, 404, 404, 404, 404, 404, 404, 404, 404},
	{"/api/v1/jobs/none/report", 401, 401, 404, 404, 404, 404, 404, 404, 404, 404},
	{"/api/v1/jobs/none/cancel", 404, 404, 404, 404, 404, 404, 404, 404, 404, 404},
	{"/v1/jobs/none/stack", 404, 404, 404, 404, 404, 403, 403, 403, 403, 409},
	{"/v1/jobs/none/shuffle/outputs/x", 404, 404, 404, 404, 404, 403, 403, 403, 403, 404},
	{"/v1/jobs/none/logs", 404, 404, 404, 404, 404, 403, 403, 403, 403, 404},
	{"/v1/jobs/none/shuffle/0/0-1?attempts=x", 404, 404, 404, 404, 404, 403, 403, 403, 403, 404},
	{"/v1/jobs/none/shuffle/0/0-1/verify?attempts=x", 404, 404, 404, 404, 404, 403, 403, 403, 403, 404},
}

// TestPagesAreListed looks for the patterns of HTTP paths in the code. A new path needs a line in pages.
func TestPagesAreListed(t *testing.T) {
	registered := regexp.MustCompile(`"((?:GET|HEAD|POST|PUT|PATCH|DELETE) /[^"]*)"|\.Handle(?:Func)?\("(/[^"]*)"`)
	found := 0
	for _, dir := range []string{"master", "worker", "serve", "dashboard", "shuffle/transfer"} {
		files, err := filepath.Glob("../../" + dir + "/*.go")
		harness.Must(t, err)
		for _, file := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			code, err := os.ReadFile(file)
			harness.Must(t, err)
			for _, match := range registered.FindAllStringSubmatch(string(code), -1) {
				_, pattern, _ := strings.Cut(match[1], " ")
				mux, listed := http.NewServeMux(), false
				mux.Handle(pattern+match[2], http.NotFoundHandler())
				for _, page := range pages {
					_, serves := mux.Handler(httptest.NewRequestWithContext(t.Context(), http.MethodGet, page.path, nil))
					listed = listed || serves != ""
				}
				if found++; !listed {
					t.Errorf("who may request %s of %s? Add it to pages", match[0], file)
				}
			}
		}
	}
	if found < len(pages) {
		t.Errorf("the code has only %d patterns: has it moved?", found)
	}
}

// TestPages requests all pages of masters and workers, in all ways.
func TestPages(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	token := strings.TrimSpace(c.Run(t, 0, "token", "create", "--role", "read", "prometheus").Stdout)
	plain := &http.Client{Timeout: harness.Timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	encrypted := &http.Client{Timeout: harness.Timeout, Transport: &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, //nolint:gosec // this test is not about the server
	}}
	for _, test := range pages {
		want := map[string][]int{
			c.Leader(t).Address:  {test.anonymous, test.hidden, test.open, test.reader, test.owner},
			c.Workers[0].Address: {test.anonymousW, test.hiddenW, test.openW, test.readerW, test.ownW},
		}
		for address, codes := range want {
			for i, way := range []struct {
				client        *http.Client
				scheme, token string
			}{{plain, "http", ""}, {encrypted, "https", ""}, {plain, "http", token}, {encrypted, "https", token}, {&harness.HTTP, "http", ""}} {
				request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, way.scheme+"://"+address+test.path, nil)
				harness.Must(t, err)
				if way.token != "" {
					request.Header.Set("Authorization", "Bearer "+way.token)
				}
				if code, _ := harness.Answer(t, way.client, request); code != codes[i] {
					t.Errorf("way %d to %s%s: %d, want %d", i, address, test.path, code, codes[i])
				}
			}
		}
	}
}

// TestWorkerCredential uses a worker credential for everything but a worker. Package api has the table of calls.
func TestWorkerCredential(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	path := os.Getenv("FLETCH_SECRET") + ".worker"
	for _, command := range []string{"job list --secret", "token create eve --secret", "secret rotate", "master --listen 127.0.0.1:0 --dir " + t.TempDir() + " --secret"} {
		c.Complains(t, 1, "it is a worker credential", append(strings.Fields(command), path)...)
	}

	creds, err := trust.ForDaemon(trust.Worker, "", path, false, false, nil)
	harness.Must(t, err)
	worker := &http.Client{Timeout: harness.Timeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: creds.Dialer(harness.Timeout)}}
	for _, page := range pages { // besides blocks, it gets only what everybody gets
		method, onMaster, onWorker := http.MethodGet, page.anonymous, page.anonymousW
		if strings.HasPrefix(page.path, "/api/") {
			onMaster = http.StatusForbidden
		}
		if strings.HasSuffix(page.path, "/cancel") {
			method = http.MethodPost
		}
		if strings.Contains(page.path, "/shuffle/") {
			onWorker = page.ownW
		}
		for address, want := range map[string]int{c.Masters[0].Address: onMaster, c.Workers[0].Address: onWorker} {
			request, err := http.NewRequestWithContext(t.Context(), method, "http://"+address+page.path, nil)
			harness.Must(t, err)
			if code, _ := harness.Answer(t, worker, request); code != want {
				t.Errorf("%s%s: %d, want %d", address, page.path, code, want)
			}
		}
	}

	c.Run(t, 0, "submit", "--quiet", plugin(t, "unruly"), "--output", t.TempDir()+"/out")
	conn, err := grpc.NewClient("passthrough:///"+c.Masters[0].Address, api.DialOptions(creds)...)
	harness.Must(t, err)
	defer conn.Close()
	master, ctx := api.NewClusterClient(conn), api.AllowForwarding(t.Context())
	harness.Await(t, func() error {
		list, listErr := master.ListJobs(ctx, &api.ListJobsRequest{})
		status, statusErr := master.Status(ctx, &api.StatusRequest{})
		if len(list.GetJobs())+len(status.GetJobs())+len(status.GetWorkers())+len(status.GetUsers()) > 0 {
			t.Errorf("a worker sees %v and %v", list, status)
		}
		return errors.Join(listErr, statusErr)
	})

	// Only the certificate of a worker credential has no name.
	peer, err := creds.Dialer(harness.Timeout)(ctx, "tcp", c.Workers[0].Address)
	harness.Must(t, err)
	defer peer.Close()
	if who := peer.(*trust.Conn).Peer(); who.Name != "" {
		t.Errorf("%v has the cluster's secret, so the other tests don't cover the credential", who)
	}
	if _, err := harness.Owner.MasterDialer(harness.Timeout)(ctx, "tcp", c.Workers[0].Address); err == nil {
		t.Error("a worker is taken for a master")
	}
}

// TestOtherSites sends what a browser sends for pages of other sites, and what a token of another role may not do.
func TestOtherSites(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	closed := c.Leader(t).Address
	open := fletch.Cluster(t, harness.Size{Masters: 1, Workers: 1, Environment: []string{"FLETCH_INSECURE=true"}}).Masters[0].Address
	reader := "Bearer " + strings.TrimSpace(c.Run(t, 0, "token", "create", "--role", "read", "browser").Stdout)
	plain := &http.Client{Timeout: harness.Timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	for _, test := range []struct {
		address, method, path string
		headers               []string
		want                  int
	}{
		{closed, "POST", "/api/v1/jobs/none/cancel", []string{"Authorization", reader}, 403}, // a reader cancels nothing
		{closed, "POST", "/api/v1/jobs/none/cancel", nil, 401},
		{open, "GET", "/api/v1/jobs", nil, 200},
		{open, "GET", "/api/v1/jobs?limit=many", nil, 400},
		{open, "POST", "/api/v1/jobs/none/cancel", nil, 404},
		{open, "POST", "/api/v1/jobs/none/cancel", []string{"Sec-Fetch-Site", "cross-site"}, 403},
		{open, "POST", "/api/v1/jobs/none/cancel", []string{"Origin", "https://example.com"}, 403},
		{open, "GET", "/api/v1/jobs", []string{"Host", "example.com"}, 421}, // its name may lead here
		{open, "GET", "/api/v1/jobs", []string{"Host", "localhost:80"}, 200},
	} {
		request, err := http.NewRequestWithContext(t.Context(), test.method, "http://"+test.address+test.path, nil)
		harness.Must(t, err)
		for i := 0; i < len(test.headers); i += 2 {
			request.Header.Set(test.headers[i], test.headers[i+1])
			if test.headers[i] == "Host" {
				request.Host = test.headers[i+1]
			}
		}
		if code, _ := harness.Answer(t, plain, request); code != test.want {
			t.Errorf("%s %s with %q: %d, want %d", test.method, test.path, test.headers, code, test.want)
		}
	}
}

// TestConfined runs jobs that try to reach what is not theirs. Each of them fails alone, and its error says what has stopped it.
func TestConfined(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	t.Parallel()
	c := ownCluster(t)
	job, dir := plugin(t, "unruly"), t.TempDir()
	earlier := c.Detach(t, "--single-attempts", job, "--wait", dir+"/look", "--do", "read "+dir+"/staging/part", "--output", dir+"/earlier")
	harness.Eventually(t, "the earlier job is half done", func() bool { return halfDone(c.Job(t, earlier)) })
	neighbour := c.Detach(t, "--single-attempts", job, "--wait", dir+"/free", "--output", dir+"/neighbour")
	harness.Eventually(t, "the neighbour is half done", func() bool { return halfDone(c.Job(t, neighbour)) })
	worker := c.Workers[0]
	logs, err := filepath.Glob(filepath.Join(c.Dir, "w*", "logs", "*"+neighbour+"*"))
	harness.Must(t, err)
	if len(logs) == 0 {
		t.Fatal("the neighbour has no log")
	}
	staging, err := filepath.Glob(dir + "/.neighbour.fletch-.cluster/*")
	harness.Must(t, err)
	if len(staging) != 1 {
		t.Fatalf("the neighbour stages in %q", staging)
	}
	staged := staging[0] + "/part"
	harness.Must(t, errors.Join(os.WriteFile(staged, nil, 0o600), os.Symlink(staging[0], dir+"/staging"), os.WriteFile(dir+"/look", nil, 0o600)))
	hidden := `no such file or directory: Fletch hides .* from jobs`
	if r := c.Run(t, 1, "job", "wait", "--quiet", earlier); !regexp.MustCompile(hidden).MatchString(r.Stderr) {
		t.Errorf("a job that ran before the neighbour began: %s", r.Stderr)
	}
	for what, want := range map[string]string{
		"read " + os.Getenv("FLETCH_SECRET"):             hidden,
		"read " + staged:                                 hidden,
		"read " + logs[0]:                                hidden,
		"read " + c.Dir + "/m1/raft/meta":                hidden,
		fmt.Sprintf("read /proc/%d/environ", worker.PID): "permission denied|no such file or directory",
		fmt.Sprintf("kill %d", worker.PID):               "no such process",
		"threads":                                        `could not start a thread: a job may have \d+ processes and threads`,
		"fork":                                           `(resource temporarily unavailable|could not start a thread): a job may have \d+ processes and threads`,
	} {
		r := c.Run(t, 1, "submit", "--quiet", job, "--do", what, "--output", dir+"/none")
		if !regexp.MustCompile(want).MatchString(r.Stderr) {
			t.Errorf("%s: no error that matches %q\n%s", what, want, r.Stderr)
		}
	}
	harness.Must(t, os.WriteFile(dir+"/free", nil, 0o600))
	c.Run(t, 0, "job", "wait", "--quiet", neighbour)
	wantDigits(t, dir+"/neighbour")
	for _, w := range c.Status(t).Workers {
		if !w.Confined {
			t.Errorf("the jobs of %s are not confined: %s", w.ID, w.Unconfined)
		}
	}
}

// TestHalfOpenHandshakes opens more encrypted connections than a master accepts at once, and never ends their handshakes. The cluster goes on.
func TestHalfOpenHandshakes(t *testing.T) {
	t.Parallel()
	c := fletch.Cluster(t, harness.Size{Masters: 1, Workers: 1})
	var open []net.Conn
	defer func() {
		for _, conn := range open {
			conn.Close()
		}
	}()
	for range 1200 {
		conn, err := net.DialTimeout("tcp", c.Masters[0].Address, harness.Timeout)
		harness.Must(t, err)
		open = append(open, conn)
		_, err = conn.Write([]byte("\x16\x03\x01\x02\x00\x01"))
		harness.Must(t, err)
	}
	began := time.Now()
	c.Run(t, 0, "cluster", "status", "--timeout", "60s")
	t.Logf("the cluster answered after %v", time.Since(began))
	if bytes := c.Masters[0].Metric(t, "process_resident_memory_bytes"); bytes > 256<<20 {
		t.Errorf("the master uses %.0f bytes", bytes)
	}
}

// TestTokenEndsCalls follows the log of a job with a token, by a command and over HTTP, among more unauthenticated connections than the master accepts. Both go on until
// the token is revoked.
func TestTokenEndsCalls(t *testing.T) {
	t.Parallel()
	c := fletch.Cluster(t, harness.Size{Masters: 1, Workers: 1})
	dir := t.TempDir()
	token := strings.TrimSpace(c.Run(t, 0, "token", "create", "--role", "read", "eve").Stdout)
	harness.Must(t, os.WriteFile(dir+"/token", []byte(token), 0o600))
	id := c.Detach(t, plugin(t, "unruly"), "--wait", dir+"/never", "--output", dir+"/out")
	ctx, cancel := context.WithTimeout(t.Context(), harness.Timeout)
	defer cancel()

	var said strings.Builder
	command := c.Command(ctx, "job", "logs", "--follow", "--secret", dir+"/token", id)
	command.Stderr = &said
	lines, err := command.StdoutPipe()
	harness.Must(t, errors.Join(err, command.Start()))
	_, err = bufio.NewReader(lines).ReadString('\n')
	harness.Must(t, err)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.Masters[0].Address+"/api/v1/jobs/"+id+"/logs", nil)
	harness.Must(t, err)
	request.Header.Set("Authorization", "Bearer "+token)
	reply, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	harness.Must(t, err)
	defer reply.Body.Close()
	ended, body := make(chan error, 1), reply.Body
	go func() {
		_, err := io.Copy(io.Discard, body)
		ended <- err
	}()

	before := c.Masters[0].Metric(t, "process_open_fds")
	for range 600 {
		conn, err := net.DialTimeout("tcp", c.Masters[0].Address, harness.Timeout)
		harness.Must(t, err)
		defer conn.Close()
		_, err = io.WriteString(conn, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n")
		harness.Must(t, err)
		_, err = conn.Read(make([]byte, 1))
		harness.Must(t, err)
	}
	if more := c.Masters[0].Metric(t, "process_open_fds") - before; more > 300 {
		t.Errorf("the master keeps %v unauthenticated connections", more)
	}
	if len(ended) > 0 {
		t.Fatalf("unauthenticated connections have ended a request with a token: %v", <-ended)
	}

	c.Run(t, 0, "token", "revoke", regexp.MustCompile(`(\w+) +eve`).FindStringSubmatch(c.Run(t, 0, "token", "list").Stdout)[1])
	if err := command.Wait(); err == nil || !strings.Contains(said.String(), "your token ended") {
		t.Errorf("the command: %v: %s", err, &said)
	}
	if err := <-ended; err == nil || ctx.Err() != nil {
		t.Errorf("the request has not broken off: %v", err)
	}
}

// TestOpenWithSecret has a user with another secret use a cluster that has one, but is still open. That user makes no token, which would count later.
func TestOpenWithSecret(t *testing.T) {
	t.Parallel()
	c := fletch.Cluster(t, harness.Size{Masters: 1, Workers: 1, Environment: []string{"FLETCH_INSECURE=true"}})
	home := t.TempDir()
	for _, step := range []struct{ line, want string }{
		{"secret create " + home + "/.local/state/fletch/secret", "^made"}, {"node list", "w1"}, {"token create ann", "only those who prove who they are"},
	} {
		if _, said := as(t, c, home, "", strings.Fields(step.line)...); !regexp.MustCompile(step.want).MatchString(said) {
			t.Errorf("%s: %s", step.line, said)
		}
	}
}

// TestTextsStayText has a job fail with a text that would steer a terminal, and shows it in all ways.
func TestTextsStayText(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	const steering = "\x1b\a\u009b\u202e"
	job, dir := plugin(t, "unruly"), t.TempDir()
	id := c.Detach(t, job, "--do", "say mark"+steering, "--output", dir+"/mark"+steering)
	for _, line := range [][]string{
		{"job", "wait", id}, {"job", "wait", "--json", id}, {"job", "status", id}, {"job", "status", "--json", id}, {"job", "logs", id}, {"job", "logs", "--json", id},
		{"submit", job, "--input", dir + "/mark" + steering, "--output", dir + "/none"},
	} {
		r, err := c.Execute(line...)
		harness.Must(t, err)
		if said := r.Stdout + r.Stderr; strings.ContainsAny(said, steering) || !strings.Contains(said, "mark") {
			t.Errorf("%q: %q", line, said)
		}
	}
	waiting := c.Detach(t, job, "--wait", dir+"/never", "--output", dir+"/mark"+steering)
	if said := c.Run(t, 0, "job", "explain", waiting).Stdout; strings.ContainsAny(said, steering) || !strings.Contains(said, "mark") {
		t.Errorf("the plan: %q", said)
	}
	c.Run(t, 0, "job", "cancel", waiting)
}
