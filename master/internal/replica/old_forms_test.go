package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"fletch/internal/base/plan"
	"fletch/internal/base/sys/disktest"
	"fletch/internal/base/sys/durable"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// releasedDirectories are what masters have left when they were killed. The first two are of 1.0. Those of 1.7 and 1.8
// have joins and sorts in their logs, and that of 1.8 also calls, checkpoints and loops. That of 1.9 has the jobs of
// fullState, with their plans. Beside each archive is a text in which its release describes the state.
var releasedDirectories = []string{"format3-log", "format3-snapshot", "format3-1.7", "format3-1.8", "format3-1.9"}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// unpack returns the directory of a fixture's replica, which then belongs to the cluster of the tests.
func unpack(t *testing.T, fixture string) string {
	dir := t.TempDir()
	disktest.Unpack(t, "testdata/"+fixture+".tar.gz", dir)
	dir = filepath.Join(dir, "raft")
	check(t, durable.Write(filepath.Join(dir, identityName), identity{Format: oldFormat, Cluster: "test", ID: "m1"}))
	return dir
}

// inDirectory returns a cluster whose only master has this directory, and does not run yet.
func inDirectory(t *testing.T, dir string) *cluster {
	c := &cluster{t: t}
	c.declare(1)
	c.masters["m1"].dir = dir
	return c
}

// takeOver waits until a master has begun to lead, and returns its state.
func (c *cluster) takeOver(id string) (s state.Snapshot) {
	c.t.Helper()
	r := c.masters[id].replica
	ctx, cancel := context.WithCancel(c.context())
	defer cancel()
	r.Leading(ctx, func(context.Context, uint64) {
		r.Read(func(m *state.Machine) { s = m.Snapshot() })
		cancel()
	})
	if len(s.Jobs) == 0 {
		c.t.Fatalf("%s has not led with any job: %v", id, r.failure.cause())
	}
	return s
}

func TestReleasedDirectories(t *testing.T) {
	for _, fixture := range releasedDirectories {
		t.Run(fixture, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := unpack(t, fixture)
				c := inDirectory(t, dir)
				c.run("m1", Config{})
				wantReleased(t, fixture, c.takeOver("m1"))
				c.must(submitOf("new", 1))
				synctest.Wait()
				c.stop("m1")

				newest, _, err := (&snapshots{dir: filepath.Join(dir, snapshotDir)}).loadNewest()
				check(t, err)
				if newest.migration != nil || !newest.HasJobs() {
					t.Error("the next start would read the old files")
				}
				c.run("m1", Config{})
				s := c.takeOver("m1")
				if last := s.Jobs[len(s.Jobs)-1]; last.ID != "new" {
					t.Fatalf("the last job is %s", last.ID)
				}
				s.Jobs = s.Jobs[:len(s.Jobs)-1]
				wantReleased(t, fixture, s)
			})
		})
	}
}

var (
	unfinishedJob = regexp.MustCompile(`\A(job \S+) (?:waiting|running)(,.*\n)`)
	omittedLine   = regexp.MustCompile(`(?m)^(  stage \d+: 0 tasks, 0 committed|  part .*|snapshot .*)\n`)
	stageLine     = regexp.MustCompile(`  stage \d+: .* committed\n`)
	anyCounters   = regexp.MustCompile(`counters map\[.*\],`)
)

// wantReleased compares a migrated state with what the release has said about it.
func wantReleased(t *testing.T, fixture string, s state.Snapshot) {
	t.Helper()
	text, err := os.ReadFile("testdata/" + fixture + ".txt")
	check(t, err)
	// A log without plans does not tell of the stages that a job has never reached. Parts are among the tasks, which an
	// ended job lacks.
	paragraphs := func(text string) []string {
		text = strings.ReplaceAll(strings.NewReplacer(" Records:0", "", " PausedNanos:0", "").Replace(text), laterMetrics, "")
		return strings.Split(strings.TrimSpace(omittedLine.ReplaceAllString(text, "")), "\n\n")
	}
	have, want := paragraphs(describe(s)), paragraphs(string(text))
	if len(have) != len(want) {
		t.Fatalf("the state is\n%s\nnot\n%s", describe(s), text)
	}
	for _, paragraph := range want {
		i := slices.IndexFunc(s.Jobs, func(j *state.Job) bool { return strings.HasPrefix(paragraph, "job "+j.ID+" ") })
		// The leader ends an unfinished job that has a plan, and the migration any other.
		if unfinishedJob.MatchString(paragraph) && i >= 0 && s.Jobs[i].Status.Ended() {
			why := s.Jobs[i].Err().Error()
			if !strings.Contains(why, "submit it again") || !s.Jobs[i].Leftovers {
				t.Errorf("an unfinished job has ended with %q; leftovers: %t", why, s.Jobs[i].Leftovers)
			}
			paragraph = unfinishedJob.ReplaceAllString(paragraph, "$1 failed$2  "+why+"\n")
			paragraph = anyCounters.ReplaceAllString(paragraph, "counters map[],")
			// Nor does it tell that a loop has begun another round, so a stage may still show the previous one.
			have[i+1] = stageLine.ReplaceAllStringFunc(have[i+1], func(line string) string {
				if stage, _, _ := strings.Cut(line, ":"); !strings.Contains(paragraph, stage+":") {
					return ""
				}
				return line
			})
		}
		if paragraph != have[i+1] { // the workers come first
			t.Errorf("the state has\n%s\nnot\n%s", have[i+1], paragraph)
		}
	}
	for _, j := range s.Jobs {
		if j.Graph.Run == nil {
			t.Errorf("job %s has no run", j.ID)
		}
	}
}

// laterMetrics are those that 1.0 lacks, besides Records and PausedNanos.
const laterMetrics = " RunNanos:0 WaitNanos:0 ReadNanos:0 WriteNanos:0 " +
	"Calls:{Done:0 Reused:0 Failed:0 Started:0 Retried:0 InFlight:0 LimitWaitNanos:0}"

// describe returns the jobs and workers as the releases have described theirs.
func describe(s state.Snapshot) string {
	var b strings.Builder
	for _, w := range s.Workers {
		fmt.Fprintf(&b, "worker %s at %s, epoch %d\n", w.ID, w.Address, w.Epoch)
	}
	for _, j := range s.Jobs {
		fmt.Fprintf(&b, "\njob %s %s, submitted %s: %d operators, plugin %.8s\n",
			j.ID, j.Status, j.Submitted.UTC(), len(j.Graph.Nodes), j.Code.Plugin)
		if err := j.Err(); err != nil {
			fmt.Fprintf(&b, "  %v\n", err)
		}
		var metrics plan.Metrics
		for _, stage := range j.Stages {
			fmt.Fprintf(&b, "  stage %d: %d tasks, %d committed\n", stage.ID, stage.Len(), stage.Committed)
			metrics.Add(stage.Metrics)
		}
		fmt.Fprintf(&b, "  counters %v, metrics %+v\n", j.Counters(), metrics)
	}
	return b.String()
}

// copyingStore copies a directory before each write to its log. A copy is what a kill at that moment would leave.
type copyingStore struct {
	store
	t      *testing.T
	dir    string
	mu     sync.Mutex
	copies []string
}

func (c *copyingStore) record() {
	c.mu.Lock()
	defer c.mu.Unlock()
	to := c.t.TempDir()
	if err := os.CopyFS(to, os.DirFS(c.dir)); err != nil {
		c.t.Error(err)
	}
	c.copies = append(c.copies, to)
}

func (c *copyingStore) StoreLogs(logs []*raft.Log) error {
	c.record()
	return c.store.StoreLogs(logs)
}

func (c *copyingStore) SetUint64(key []byte, value uint64) error {
	c.record()
	return c.store.SetUint64(key, value)
}

func (c *copyingStore) DeleteRange(first, last uint64) error {
	c.record()
	return c.store.DeleteRange(first, last)
}

// TestMigrationSurvivesKills continues from every step. TestKilledAtSnapshot covers a snapshot that is half written.
func TestMigrationSurvivesKills(t *testing.T) {
	const fixture = "format3-snapshot"
	synctest.Test(t, func(t *testing.T) {
		disk := &copyingStore{t: t, dir: unpack(t, fixture)}
		c := inDirectory(t, disk.dir)
		c.runWith("m1", Config{}, func(s store) store {
			disk.store = s
			return disk
		})
		m1 := c.masters["m1"]
		m1.fails = false
		m1.replica.migratedPartBytes = 1 << 10
		c.takeOver("m1")
		synctest.Wait()
		disk.record()
		c.stop("m1")

		halfLogged := 0
		for _, dir := range disk.copies {
			var owner identity
			check(t, durable.Read(filepath.Join(dir, identityName), &owner))
			if owner.Format != format {
				t.Errorf("an earlier build would open %s", dir)
			}
			next := inDirectory(t, dir)
			next.run("m1", Config{})
			r := next.leader().replica
			check(t, r.ask(next.context(), func(running *raft.Raft) raft.Future { return running.Barrier(0) }))
			if m := r.machine.mu.state.migration; m != nil {
				halfLogged += len(m.parts)
				wantUnready(t, next)
			}
			wantReleased(t, fixture, next.takeOver("m1"))
			next.stop("m1")
		}
		if halfLogged < 2 {
			t.Errorf("%d of %d kills were between two parts", halfLogged, len(disk.copies))
		}
	})
}

// wantUnready checks that nothing relies on a state that is not migrated yet.
func wantUnready(t *testing.T, c *cluster) {
	r := c.masters["m1"].replica
	if o := r.Apply(c.context(), submitOf("early", 1))[0]; o.Err == nil {
		t.Error("a command is accepted, and the migration would undo it")
	}
	if r.Replayed() || r.blank() {
		t.Error("the master takes its state for complete, and would remove journals")
	}
	if err := r.running().Snapshot().Error(); err == nil {
		t.Error("the master has taken a snapshot, which lacks the jobs without a plan")
	}
}

// oldEntry returns an entry of format 3.
func oldEntry(t *testing.T, commands ...*api.LogCommand) []byte {
	payload, err := proto.Marshal(&api.LogEntry{Commands: commands})
	check(t, err)
	e := encodeEntry(payload)
	e[0] = oldFormat
	return e
}

// allEntries returns the entries in the first file of a log, also those that a snapshot has replaced.
func allEntries(t *testing.T, dir string) (entries []*raft.Log) {
	content, err := os.ReadFile(filepath.Join(dir, logDir, "00000000000000000001-0000000000000000.wal"))
	check(t, err)
	for _, record := range recordsOf(content) {
		e := new(raft.Log)
		check(t, new(wal.BinaryCodec).Decode(record, e))
		check(t, verifyChecksum(e))
		entries = append(entries, e)
	}
	return entries
}

// writeOld gives a master a directory of format 3, with these entries and a copy of a snapshot's file, if one is named.
// The members are those of the cluster.
func (c *cluster) writeOld(t *testing.T, id, snapshot string, entries []*raft.Log) {
	m := c.masters[id]
	d, err := openDirectory(m.dir, identity{Format: oldFormat, Cluster: "test", ID: id})
	check(t, err)
	check(t, d.close())
	var members raft.Configuration
	for _, s := range c.servers {
		server := raft.Server{ID: raft.ServerID(s.ID), Address: raft.ServerAddress(s.Address)}
		members.Servers = append(members.Servers, server)
	}
	entries[0].Data = raft.EncodeConfiguration(members)
	if snapshot != "" {
		meta, content, err := (&snapshots{dir: filepath.Dir(snapshot)}).Open(filepath.Base(snapshot))
		check(t, err)
		defer content.Close()
		files, err := openSnapshots(filepath.Join(m.dir, snapshotDir), nil)
		check(t, err)
		sink, err := files.Create(meta.Version, meta.Index, meta.Term, members, 1, nil)
		check(t, err)
		_, err = io.Copy(sink, content)
		check(t, errors.Join(err, sink.Close()))
		entries = entries[meta.Index:]
	}
	failure := newFailure()
	s, err := openLog(Config{Dir: m.dir, Log: discard}, failure)
	check(t, err)
	log := &disk{store: s, deadline: testTimeout, failure: failure}
	check(t, log.StoreLogs(entries))
	check(t, log.SetUint64([]byte("CurrentTerm"), entries[len(entries)-1].Term))
	check(t, s.Close())
}

// TestMastersMigrateAlike has masters with different snapshots, and one without. One of them has an entry that was
// never committed, and one is upgraded when the others have migrated.
func TestMastersMigrateAlike(t *testing.T) {
	const fixture = "format3-snapshot"
	for leader, late := range map[string]string{"m1": "m2", "m2": "m1"} {
		synctest.Test(t, func(t *testing.T) {
			from := unpack(t, fixture)
			entries := allEntries(t, from)
			snapshots, err := filepath.Glob(filepath.Join(from, snapshotDir, "*"))
			check(t, err)
			last := entries[len(entries)-1]
			withToken := func(id string, term uint64) []*raft.Log {
				add := &api.LogCommand{Command: &api.LogCommand_AddToken{AddToken: &api.Token{Id: id}}}
				return append(slices.Clip(entries), &raft.Log{Index: last.Index + 1, Term: term, Data: oldEntry(t, add)})
			}
			c := &cluster{t: t}
			c.declare(3)
			c.writeOld(t, "m1", snapshots[1], withToken("committed", last.Term+1))
			c.writeOld(t, "m2", "", withToken("committed", last.Term+1))
			c.writeOld(t, "m3", snapshots[0], withToken("lost", last.Term))

			c.run("m3", Config{})
			c.run(leader, Config{})
			s := c.takeOver(leader)
			wantReleased(t, fixture, s)
			if len(s.Tokens) != 1 || s.Tokens[0].ID != "committed" {
				t.Errorf("the tokens are %+v", s.Tokens)
			}
			c.must(submitOf("new", 1))
			c.run(late, Config{})
			states := map[string][]byte{}
			for id, m := range c.masters {
				eventually(t, m.replica, "has the new job", has("new"))
				m.replica.Read(func(m *state.Machine) { states[id] = encodeSnapshot(t, m) })
			}
			if !bytes.Equal(states["m1"], states["m2"]) || !bytes.Equal(states["m1"], states["m3"]) {
				t.Errorf("after %s has led, the states differ", leader)
			}
		})
	}
}

// TestOldPasswordsAreMasked submits a job as 1.8 and as 1.10 have, with the arguments as they were typed.
func TestOldPasswordsAreMasked(t *testing.T) {
	for _, kind := range []protowire.Number{20, 26} {
		c := submitOf("a", 1)
		c.Args = []string{"--password", "private"}
		submit, err := proto.Marshal(submitMessage(&c).GetSubmit())
		check(t, err)
		old := new(api.LogCommand)
		old.ProtoReflect().SetUnknown(protowire.AppendBytes(protowire.AppendTag(nil, kind, protowire.BytesType), submit))
		s := image{Machine: state.New()}
		check(t, s.applyOld([]*api.LogCommand{old}))
		migrated, err := s.whole(time.Now())
		check(t, err)
		if args := migrated.Jobs[0].Args; args[0] != "--password" || args[1] == "private" {
			t.Errorf("kind %d: the arguments are %q", kind, args)
		}
	}
}

// TestTextsOfRelease decodes an entry that version 1.9 has encoded. It has a cancellation after a rollback and one in
// doubt, the loss of a worker with and without notice, and the restore of a backup of busyState.
func TestTextsOfRelease(t *testing.T) {
	data, err := os.ReadFile("testdata/entry-1.9")
	check(t, err)
	e, err := decodeEntry(data)
	check(t, err)
	var c []state.Command
	s := image{Machine: state.New()}
	s.Observe(func(applied state.Command, _ []state.Change, _ error) { c = append(c, applied) })
	_, err = s.apply(e)
	check(t, err)
	if c[0].(state.Abort).Ending != state.RolledBack || c[1].(state.Abort).Ending != 0 {
		t.Errorf("the cancellations are %+v", c[:2])
	}
	if !c[2].(state.Lose).Drained || c[3].(state.Lose).Drained {
		t.Errorf("the losses are %+v", c[2:4])
	}
	if n := len(c[4].(state.Recover).Backup.Unfinished()); n != 2 {
		t.Errorf("the backup has %d unfinished jobs, want 2", n)
	}
}
