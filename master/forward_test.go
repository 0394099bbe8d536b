package master

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"fletch/client"
	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
	"fletch/test/harness"
	"fletch/test/loopback"
)

// follower returns a running master that does not lead.
func (c *cluster) follower() *member {
	leader := c.leader()
	return c.masters[slices.IndexFunc(c.masters, func(m *member) bool { return m != leader && m.stop != nil })]
}

func refused(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("error %v, want %q", err, text)
	}
}

// TestForwardIdentity has users with the secret and with tokens reach a follower through a tunnel.
func TestForwardIdentity(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	secret, err := trust.New()
	harness.Must(t, err)
	credentials := func(role trust.Role, name string) *trust.Credentials {
		return trust.NewCredentials(trust.Identity{Role: role, Name: name}, func() *trust.Secret { return secret })
	}
	c := newSteadyCluster(t, func(config *Config) { config.Credentials = credentials(trust.Master, config.ID) })
	tunnel := loopback.Balancer(t, c.follower().config.Listen)
	file := func(text string) string {
		path := filepath.Join(t.TempDir(), "file")
		harness.Must(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	user := func(proof string) *client.Client {
		cl, err := client.New(client.Config{Masters: []string{tunnel}, Secret: file(proof), Timeout: testTimeout})
		harness.Must(t, err)
		t.Cleanup(func() { cl.Close() })
		return cl
	}
	owner := user(string(secret.Encode()))
	token := func(by *client.Client, name, role string) string {
		text, err := by.CreateToken(ctx, name, role, time.Hour)
		harness.Must(t, err)
		parsed, _ := trust.ParseToken(text)
		for _, m := range c.masters { // or its user would go to the leader's address
			eventually(t, "all masters know the token", func() bool { _, err := m.master.tokenIdentity(parsed); return err == nil })
		}
		return text
	}
	ann, bobs := user(token(owner, "ann", "admin")), token(owner, "bob", "submit")
	bob := user(bobs)

	plugin := file(strings.Repeat("plugin ", 400_000))
	sum, _, err := plugins.Sum(plugin)
	harness.Must(t, err)
	harness.Must(t, bob.PutPlugin(ctx, plugin, sum))
	if _, ok := c.leader().master.file(sum); !ok {
		t.Error("the leader lacks the plugin")
	}
	_, err = bob.Audit(ctx, 0)
	refused(t, err, "bob has the role submit, which may not do that")

	parsed, _ := trust.ParseToken(bobs)
	harness.Must(t, ann.RevokeToken(ctx, parsed.ID))
	_, _, err = bob.Jobs(ctx, 0)
	refused(t, err, "your token ended")
	entries, err := owner.Audit(ctx, 1)
	harness.Must(t, err)
	if want := "ann from " + loopback.BalancerHost; entries[0].User != want {
		t.Errorf("the audit log has %+v, want %s", entries[0], want)
	}

	for _, test := range []struct {
		sender  *trust.Credentials
		origin  trust.Role
		refusal string
	}{
		{credentials(trust.Worker, "w1"), trust.Owner, "may not forward"},
		{trust.Anonymous(secret.ServerName()), trust.Owner, "who you are"},
		{credentials(trust.Master, "m9"), trust.Anyone, "who you are"},
		{credentials(trust.Master, "m9"), trust.Reader, "may not do that"},
	} {
		conn, err := grpc.NewClient("passthrough:///"+c.leader().config.Listen, api.DialOptions(test.sender)...)
		harness.Must(t, err)
		c.awaitReady(conn)
		as, _ := api.As(ctx, trust.Identity{Role: test.origin}, "")
		_, err = api.NewClusterClient(conn).Audit(api.Forward(as), &api.AuditRequest{})
		refused(t, err, test.refusal)
		harness.Must(t, conn.Close())
	}
}

// TestForwardFailover watches a job through a follower while the leader ends.
func TestForwardFailover(t *testing.T) {
	t.Parallel()
	c := newSteadyCluster(t)
	c.idleWorker()
	c.submit(&api.SubmitRequest{Id: "a", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 2)})
	follower, job, ctx := api.NewClusterClient(c.dial(c.follower())), &api.GetJobRequest{Id: "a"}, api.AllowForwarding(t.Context())

	_, err := follower.GetJob(t.Context(), job)
	refused(t, err, "this master does not lead")
	if reply, err := follower.HavePlugin(ctx, &api.HavePluginRequest{Sha256: strings.Repeat("0", 64)}); err != nil || reply.GetFile() != "" {
		t.Errorf("a forwarded call counts as local: %v, %v", reply, err)
	}
	stream, err := follower.WatchJob(ctx, job)
	harness.Must(t, err)
	_, err = stream.Recv()
	harness.Must(t, err)
	c.leader().stop()
	for err == nil {
		_, err = stream.Recv()
	}
	if e, ok := errors.AsType[*api.NotLeader](err); ok && e.Leader != "" || !ok && !errors.Is(err, context.Canceled) {
		t.Errorf("the stream ends with %v, want the client to try the same address again", err)
	}
	eventually(t, "the next leader answers", func() bool { _, err := follower.GetJob(ctx, job); return err == nil })
}

// TestForwardToOpenLeader has a follower that has been given a secret before the leader. What arrives encrypted must not go on in plaintext.
func TestForwardToOpenLeader(t *testing.T) {
	t.Parallel()
	secret, err := trust.New()
	harness.Must(t, err)
	credentials := func(role trust.Role, name string) *trust.Credentials {
		return trust.NewCredentials(trust.Identity{Role: role, Name: name}, func() *trust.Secret { return secret })
	}
	c := newSteadyCluster(t)
	follower := c.follower()
	follower.stop()
	follower.config.Credentials = credentials(trust.Master, follower.config.ID).AllowPlaintext()
	follower.config.ElectionTimeout = time.Hour // it must remain a follower
	c.start(follower)
	conn, err := grpc.NewClient("passthrough:///"+follower.config.Listen, api.DialOptions(credentials(trust.Owner, "ann"))...)
	harness.Must(t, err)
	defer conn.Close()
	eventually(t, "the follower names the leader", func() bool {
		_, err := api.NewClusterClient(conn).ListJobs(api.AllowForwarding(t.Context()), &api.ListJobsRequest{}, grpc.WaitForReady(true))
		notLeader, ok := errors.AsType[*api.NotLeader](err)
		if !ok {
			t.Fatalf("the call ends with %v, want the client to be sent to the leader", err)
		}
		return notLeader.Leader == c.leader().config.Listen
	})
}
