package master

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
	"fletch/test/fakeworker"
	"fletch/test/harness"
)

// team is a cluster whose users have certificates. The user root is its administrator.
type team struct {
	*cluster
	secret *trust.Secret
}

func newTeam(t *testing.T, masters int, changes ...func(*Config)) *team {
	secret, err := trust.New()
	harness.Must(t, err)
	c := &team{secret: secret}
	c.cluster = newCluster(t, masters, append(changes, func(config *Config) { config.Credentials = c.credentials(trust.Master, config.ID) })...)
	return c
}

func (c *team) credentials(role trust.Role, name string) *trust.Credentials {
	return trust.NewCredentials(trust.Identity{Role: role, Name: name}, func() *trust.Secret { return c.secret })
}

func (c *team) as(user string) api.ClusterClient {
	role := trust.Submitter
	if user == "root" {
		role = trust.Admin
	}
	return api.NewClusterClient(c.dialAs(role, user))
}

func (c *team) dialAs(role trust.Role, user string) *grpc.ClientConn {
	conn, err := grpc.NewClient("passthrough:///"+c.leader().config.Listen, api.DialOptions(c.credentials(role, user))...)
	harness.Must(c.t, err)
	c.t.Cleanup(func() { conn.Close() })
	c.awaitReady(conn)
	return conn
}

func (c *team) set(by string, q *api.Quota) error {
	_, err := c.as(by).SetQuota(c.t.Context(), &api.SetQuotaRequest{Quota: q})
	return err
}

func (c *team) put(user, name string, size int) (string, error) {
	data, sum := content(name, size)
	return sum, api.Upload(c.t.Context(), c.as(user).PutPlugin, func(send func(*api.PluginChunk) error) error {
		return api.SendPlugin(sum, int64(size), bytes.NewReader(data), send)
	})
}

func (c *team) mustPut(user, name string, size int) string {
	c.t.Helper()
	sum, err := c.put(user, name, size)
	harness.Must(c.t, err)
	return sum
}

// add submits a job that claims to be root's. It waits for ever, as there are no workers.
func (c *team) add(user, id, plugin, program string) error {
	graph := twoStages(filepath.Join("/nowhere", id), 1)
	_, err := c.as(user).Submit(c.t.Context(), &api.SubmitRequest{Id: id, Graph: graph, Plugin: plugin, Program: program, User: "root"})
	return err
}

// begin starts an upload that never ends.
func (c *team) begin(user, name string, size int) {
	_, sum := content(name, size)
	stream, err := c.as(user).PutPlugin(c.t.Context())
	harness.Must(c.t, err)
	harness.Must(c.t, stream.Send(&api.PluginChunk{Sha256: sum, Size: int64(size)}))
}

func (c *team) uploaded(user string) int64 {
	return c.leader().master.leading.Load().uploads.bytes()[user]
}

func TestUsers(t *testing.T) {
	t.Parallel()
	c := newTeam(t, 1)
	refused(t, c.set("ann", &api.Quota{User: "ann", Weight: new(int32(9))}), "may not do that")
	refused(t, c.set("root", nil), "the name of a user")
	harness.Must(t, c.set("root", &api.Quota{User: "*", MaxJobs: new(int32(3))}))
	plugin := c.mustPut("ann", "plugin", 100)
	harness.Must(t, c.add("bob", "b", plugin, ""))
	for _, id := range []string{"a1", "a2", "a3", "a3"} {
		harness.Must(t, c.add("ann", id, plugin, ""))
	}
	refused(t, c.add("ann", "a4", plugin, ""), "user ann has 3 unfinished jobs, and the limit is 3")

	status, err := c.as("bob").Status(t.Context(), &api.StatusRequest{})
	harness.Must(t, err)
	users := api.Each(status.GetUsers(), func(u *api.User) string {
		return fmt.Sprint(u.GetName(), " ", u.GetRunningJobs()+u.GetWaitingJobs(), u.GetQuota().GetMaxJobs(), u.GetUploadBytes())
	})
	if jobs := status.GetJobs(); !slices.Equal(users, []string{"* 0 3 0", "ann 3 3 100", "bob 1 3 100"}) || len(jobs) != 1 || jobs[0].GetHoldings() == nil {
		t.Errorf("bob sees the users %q and the jobs %v", users, jobs)
	}
	for limit, want := range map[int32]string{1: "[a3]", 3: "[a3 a2 b]", 9: "[a3 a2 a1 b]"} {
		list, err := c.as("root").ListJobs(t.Context(), &api.ListJobsRequest{Limit: limit})
		if got := fmt.Sprint(api.Each(list.GetJobs(), (*api.Job).GetId)); got != want || list.GetTotal() != 4 {
			t.Errorf("the latest %d jobs are %s, want %s: %v", limit, got, want, err)
		}
	}
}

func TestUserMetrics(t *testing.T) {
	m := newMetrics()
	m.setUsers([]*api.User{{Name: "ann"}, {Name: "bob"}})
	m.setUsers([]*api.User{{Name: "*"}, {Name: "bob", UploadBytes: 7}})
	families, err := m.registry.Gather()
	harness.Must(t, err)
	var values []float64
	for _, f := range families {
		for _, sample := range f.GetMetric() {
			if f.GetName() == "fletch_master_user_upload_bytes" {
				values = append(values, sample.GetGauge().GetValue())
			}
		}
	}
	if !slices.Equal(values, []float64{7}) {
		t.Errorf("the gauges have %v, want only bob's", values)
	}
}

func TestUploadQuota(t *testing.T) {
	t.Parallel()
	c := newTeam(t, 1)
	m := c.masters[0]
	harness.Must(t, c.set("root", &api.Quota{User: "ann", MaxUploadBytes: new(int64(100))}))
	_, err := c.put("ann", "huge", 101)
	refused(t, err, "would take 101 B, but the limit is 100 B")
	refused(t, c.add("ann", "borrowed", c.mustPut("bob", "huge", 101), ""), "would take 101 B")
	if n := c.uploaded("ann"); n != 0 {
		t.Errorf("refused uploads count with %d bytes", n)
	}
	plugin, program := c.mustPut("ann", "plugin", 60), c.mustPut("ann", "program", 60)
	err = c.add("ann", "displaced", plugin, "")
	refused(t, err, "need more room, but the limit is 100 B")
	if _, again := errors.AsType[*api.NotFound](err); !again || !m.has(program) {
		t.Errorf("the client uploads again: %t; the upload of the next job is there: %t", again, m.has(program))
	}

	needed := c.mustPut("ann", "needed", 50)
	harness.Must(t, c.add("ann", "job", needed, ""))
	reused, shared, unused := c.mustPut("ann", "reused", 20), c.mustPut("ann", "shared", 10), c.mustPut("ann", "unused", 20)
	_, err = c.as("bob").HavePlugin(t.Context(), &api.HavePluginRequest{Sha256: shared})
	harness.Must(t, err)
	_, err = c.as("ann").HavePlugin(t.Context(), &api.HavePluginRequest{Sha256: reused})
	harness.Must(t, err)
	c.mustPut("ann", "next", 30)
	if has := api.Each([]string{needed, reused, shared, unused}, m.has); !slices.Equal(has, []bool{true, true, true, false}) || c.uploaded("ann") != 100 {
		t.Errorf("the master has %v, and ann %d bytes", has, c.uploaded("ann"))
	}

	m.stop()
	c.start(m)
	c.begin("ann", "slow", 40)
	eventually(t, "the job's upload and the one under way count", func() bool { return c.uploaded("ann") == 90 })
	_, err = c.put("ann", "more", 20)
	refused(t, err, "would take 110 B")
	harness.Must(t, c.set("root", &api.Quota{User: "ann", MaxUploadBytes: new(int64(1))}))
	harness.Must(t, c.add("ann", "adds-nothing", needed, ""))
}

func TestEvictionReachesFollowers(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	data, sum := content("unused", 10)
	for _, m := range c.masters {
		harness.Must(t, m.master.putPlugin(t.Context(), sum, 10, bytes.NewReader(data)))
	}
	eventually(t, "no master has the upload", func() bool {
		if l := c.leader().master.leading.Load(); l != nil {
			l.removeEverywhere(t.Context(), []string{sum})
		}
		return !slices.ContainsFunc(c.masters, func(m *member) bool { return m.has(sum) })
	})
}

func TestUploadsTakeTurns(t *testing.T) {
	t.Parallel()
	c := newTeam(t, 1)
	for i := range 2 * maxArriving {
		c.begin("ann", fmt.Sprint(i), 10)
	}
	eventually(t, "ann's uploads arrive", func() bool { return c.uploaded("ann") >= 10*maxArriving })
	c.mustPut("bob", "plugin", 10)
	if n := c.uploaded("ann") / 10; n != maxArriving {
		t.Errorf("%d of ann's uploads arrive at once", n)
	}
}

func TestUsersInJSON(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	_, err := c.client().SetQuota(t.Context(), &api.SetQuotaRequest{Quota: &api.Quota{User: "ann", MaxSlots: new(int32(7))}})
	harness.Must(t, err)
	c.submit(&api.SubmitRequest{Id: "a", User: "ann", Graph: twoStages(t.TempDir()+"/out", 1)})
	const holdings = `"holdings":{"slots":0,"pending_tasks":\d+,"memory_bytes":0,"disk_bytes":0}`
	for path, want := range map[string]string{
		"jobs": holdings, "jobs/a": holdings,
		"cluster": `"users":\[{"name":"ann","running_jobs":0,"waiting_jobs":1,` + holdings + `,"upload_bytes":[1-9]\d*,` +
			`"quota":{"weight":1,"max_priority":10,"max_jobs":0,"max_slots":7,"max_upload_bytes":0,"max_disk_bytes":0}}]`,
	} {
		eventually(t, path+" has "+want, func() bool {
			_, text := c.ask(http.MethodGet, path)
			return regexp.MustCompile(want).Match(text)
		})
	}
}

// TestStatusHidesJobs has a worker of another platform than ann's job.
func TestStatusHidesJobs(t *testing.T) {
	t.Parallel()
	c := newTeam(t, 1)
	manifest, err := (&plugins.Manifest{Static: "plan9/arm", Size: 1000}).Append(nil)
	harness.Must(t, err)
	sum := fmt.Sprintf("%x", sha256.Sum256(manifest))
	harness.Must(t, api.Upload(t.Context(), c.as("ann").PutPlugin, func(send func(*api.PluginChunk) error) error {
		return api.SendPlugin(sum, int64(len(manifest)), bytes.NewReader(manifest), send)
	}))
	harness.Must(t, c.add("ann", "takeover", sum, ""))
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 1, Credentials: c.credentials(trust.Worker, "w1")})
	sees := func(user string) bool {
		status, err := c.as(user).Status(t.Context(), &api.StatusRequest{})
		harness.Must(t, err)
		return strings.Contains(fmt.Sprint(status.GetWorkers()), "takeover")
	}
	if eventually(t, "the worker's reason names the job", func() bool { return sees("root") }); sees("bob") {
		t.Error("bob sees ann's job")
	}
}
