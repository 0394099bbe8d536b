package replica

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"fletch/fault"
	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// fullState returns a machine with workers, an audit log, and a job in each status.
func fullState(t testing.TB) *state.Machine { return fullStateOf(t, planned) }

// fullStateOf is fullState with the submissions that prepare returns.
func fullStateOf(t testing.TB, prepare func(state.Submit) state.Submit) *state.Machine {
	m := state.New()
	apply := func(commands ...state.Command) {
		t.Helper()
		for _, c := range commands {
			if _, err := m.Apply(c); err != nil {
				t.Fatalf("%+v: %v", c, err)
			}
		}
	}
	apply(state.Register{Worker: "w1", Incarnation: "x", Address: "127.0.0.1:1", At: epoch},
		state.Register{Worker: "w2", Incarnation: "y", Address: "127.0.0.1:2", At: epoch})
	w2, _ := m.Worker("w2")
	for _, id := range []string{"waiting", "running", "done", "failed", "cancelled"} {
		submit := shuffleJob(id)
		submit.User, submit.Args, submit.Settings.MaxFailedRecords = "ann", []string{"\xff"}, 2
		if id == "running" || id == "cancelled" {
			submit.Code.Protocol, submit.Environment = 2, state.Environment{Variables: []string{"A=b"}, Encrypted: [][]byte{{1}}, Files: fmt.Sprintf("%064d", 0)}
		}
		apply(prepare(submit))
		if id == "waiting" {
			continue
		}
		apply(planlog.New().Next(m.Job(id), epoch))
		switch id {
		case "running":
			failed := shuffleCommit(id, 0, 1, "w2", m)
			apply(shuffleCommit(id, 0, 0, "w1", m), state.Fail{Attempt: failed.Attempt, Worker: "w2", Epoch: w2.Epoch, Class: fault.User, Message: "no", At: epoch, ExceededBytes: 1 << 30})
		case "done":
			apply(shuffleCommit(id, 0, 0, "w1", m), shuffleCommit(id, 0, 1, "w2", m))
			apply(planlog.New().Next(m.Job(id), epoch))
			for i := range m.Job(id).Stages[1].Len() {
				apply(shuffleCommit(id, 1, i, "w1", m))
			}
			apply(state.Publish{Job: id, At: epoch}, state.Published{Job: id, At: epoch, Usage: state.Usage{CPU: 1e9, PeakBytes: 7}})
		case "failed":
			apply(state.Abort{Job: id, Class: fault.Permanent, Message: "it can't be", At: epoch})
		case "cancelled":
			apply(state.Cancel{Job: id, Reason: "enough", User: "bob", At: epoch})
		}
	}
	apply(prepare(loopJob()))
	for m.Job("loop").Loops[0].Current.Round < 3 {
		apply(loopStep(m))
	}
	apply(loopStep(m))
	apply(state.Lose{Worker: "w2", Epoch: w2.Epoch, At: epoch})
	return m
}

// shuffleJob returns a job that reads two splits, shuffles and writes.
func shuffleJob(id string) state.Submit {
	s := submitOf(id, 2)
	sink := s.Graph.Nodes[1]
	sink.ID, sink.Inputs = 2, []int{1}
	s.Graph.Nodes = []plan.Node{s.Graph.Nodes[0], {ID: 1, Kind: plan.Exchange, Op: "Count", Inputs: []int{0}, Exchange: &plan.Shuffle{Partitions: 5, Ordered: true}}, sink}
	return planned(s)
}

// loopJob returns a job that stores a checkpoint, and has a loop that saves every other round.
func loopJob() state.Submit {
	s := submitOf("loop", 2)
	forward := func(id, in int) plan.Node {
		return plan.Node{ID: id, Kind: plan.Exchange, Op: "Iterate", Inputs: []int{in}, Exchange: &plan.Shuffle{Partitioning: plan.ByInput}}
	}
	stored, head, done, sink := forward(1, 0), forward(2, 1), forward(4, 2), s.Graph.Nodes[1]
	stored.Checkpoint, head.Loop = &plan.Checkpoint{Name: "c", Version: "1"}, &plan.Loop{Rounds: 9, Next: 3, Done: 4}
	done.Exchange, sink.ID, sink.Inputs = &plan.Shuffle{Partitioning: plan.ByNothing, Partitions: 1}, 5, []int{3}
	s.Graph.Nodes = []plan.Node{s.Graph.Nodes[0], stored, head, forward(3, 2), done, sink}
	s.Graph.Checkpoints = &plan.Checkpoints{Dir: "/c", Resume: true, SaveEvery: 2}
	s.Graph.Earlier = &plan.Earlier{Record: "{}", Stored: []plan.Stored{{Node: 1, ID: "c-1", Note: "new"}}}
	s.Code.Protocol = 2
	return planned(s)
}

// loopStep returns the next command for that job.
func loopStep(m *state.Machine) state.Command {
	j := m.Job("loop")
	w, _ := m.Worker("w1")
	for _, s := range j.Stages {
		for task := range s.Tasks() {
			if task.Committed {
				continue
			}
			id := state.AttemptID{Job: j.ID, Stage: s.ID, StageAttempt: task.StageAttempt, Task: task.Index, Term: 3}
			c := state.Commit{Attempt: id, Worker: "w1", Epoch: w.Epoch, At: epoch, Result: plan.Result{Counters: map[string]int64{"rounds": 1}}}
			c.Result.Tallies = tally.Counts{{Kind: tally.JoinInput, Node: 1}: 2}
			for i, out := range s.Outputs {
				if out != 1 {
					c.Result.Shuffles = append(c.Result.Shuffles, plan.ShuffleOutput{Exchange: out, Bytes: slices.Repeat([]int64{7}, s.OutputPartitions[i])})
				}
				for _, run := range plan.Runs(&task.Task) {
					if out == 1 || out == 3 && j.Loops[0].Saves {
						c.Result.Parts = append(c.Result.Parts, plan.Part{Sink: out, Partition: run.Lo, Name: "fletch-piece", Rows: 1, Bytes: 7})
					}
				}
			}
			c.Result.Folded = []plan.Folded{{Exchange: 3, Records: 5, Keys: [64]uint32{7: 1 << 24}}}
			return c
		}
	}
	return planlog.New().Next(j, epoch)
}

func shuffleCommit(job string, stage, task int, worker string, m *state.Machine) state.Commit {
	w, _ := m.Worker(worker)
	c := state.Commit{
		Attempt: state.AttemptID{Job: job, Stage: stage, Task: task, Term: 3, Number: uint64(task)},
		Worker:  worker, Epoch: w.Epoch, At: epoch,
		Result: plan.Result{Counters: map[string]int64{"lines": 7}, Metrics: plan.Metrics{RowsIn: 5}},
	}
	c.Result.Tallies = tally.Counts{{Kind: tally.Warning, Text: "a line is long"}: 1}
	if stage == 0 {
		c.Result.Quarantine = &plan.Quarantine{Records: []plan.RecordID{{byte(task)}}, First: "it fails", Part: plan.Part{Sink: 2, Name: "a-quarantine", Rows: 1}}
		if q := c.Result.Quarantine; task == 0 {
			q.Records, q.IDs, q.Lost = nil, plan.Part{Sink: 2, Name: "a-ids-quarantine", Rows: 1}, plan.Lost{Files: 1, FileBytes: 9}
			c.Result.Metrics.Records = 5
		}
		c.Result.Shuffles = []plan.ShuffleOutput{{Exchange: 1, Bytes: []int64{10, 20, 0, 0, 64 << 20}}} // the last one is skewed
		return c
	}
	t := m.Job(job).Stages[stage].Task(task)
	for _, run := range plan.Runs(&t.Task) {
		p := run.Lo
		c.Result.Parts = append(c.Result.Parts, plan.Part{Sink: 2, Partition: p, Name: fmt.Sprint("part-", p), Rows: 1, Bytes: 2, CRC32C: 3})
	}
	return c
}

func encodeSnapshot(t testing.TB, m *state.Machine) []byte {
	t.Helper()
	var b bytes.Buffer
	s := m.Snapshot()
	n, err := writeSnapshot(&b, &s)
	if err != nil {
		t.Fatal(err)
	}
	if n > int64(b.Len()) || n < int64(b.Len())-32 {
		t.Errorf("writeSnapshot says %d bytes of %d", n, b.Len())
	}
	return b.Bytes()
}

func TestListingMustFitItsJob(t *testing.T) {
	for _, published := range []int{0, 99} {
		s := loopJob()
		s.Graph.Earlier.Published = []int{published}
		abort, _ := planlog.New().Submit(s).(state.Abort)
		if !strings.Contains(abort.Message, "does not fit its operators") {
			t.Errorf("operator %d: %q", published, abort.Message)
		}
	}
}

func TestSnapshotKeepsEverything(t *testing.T) {
	otherBuild := planlog.New()
	otherBuild.Rules.GroupBytes = 1
	for name, prepare := range map[string]func(state.Submit) state.Submit{
		"logged": planned,
		"planned by another build": func(c state.Submit) state.Submit {
			return otherBuild.Submit(c).(state.Submit)
		},
	} {
		t.Run(name, func(t *testing.T) { checkSnapshot(t, fullStateOf(t, prepare)) })
	}
}

// TestSnapshotKeepsChecksums has those of a lost winner, and those of the complete stages of a job with a checkpoint.
func TestSnapshotKeepsChecksums(t *testing.T) {
	m := state.New()
	apply := func(c state.Command) {
		t.Helper()
		if commit, isCommit := c.(state.Commit); isCommit {
			commit.Result.Checksums = plan.Checksums{{Node: 1, Sum: 7, Scale: 3}}
			commit.Result.Quarantine = nil
			c = commit
		}
		if _, err := m.Apply(c); err != nil {
			t.Fatal(err)
		}
	}
	apply(state.Register{Worker: "w1", Incarnation: "x", At: epoch})
	apply(state.Register{Worker: "w2", Incarnation: "y", At: epoch})
	apply(loopJob())
	for !m.Job("loop").Stages[0].Complete() {
		apply(loopStep(m))
	}
	apply(shuffleJob("a"))
	apply(planlog.New().Next(m.Job("a"), epoch))
	lost := shuffleCommit("a", 0, 0, "w2", m)
	apply(lost)
	apply(shuffleCommit("a", 0, 1, "w1", m))
	apply(planlog.New().Next(m.Job("a"), epoch))
	reader := state.AttemptID{Job: "a", Stage: 1, Term: 3}
	apply(state.Fail{Attempt: reader, Class: fault.FetchFailed, Lost: []state.AttemptID{lost.Attempt}, At: epoch})
	if task := m.Job("a").Stages[0].Task(0); task.Committed || task.Checksums == nil {
		t.Fatalf("after its loss, the task is %+v", task)
	}
	checkSnapshot(t, m)
}

func checkSnapshot(t *testing.T, before *state.Machine) {
	t.Helper()
	loaded, _, err := readSnapshot(bytes.NewReader(encodeSnapshot(t, before)))
	if err != nil {
		t.Fatal(err)
	}
	after := loaded.Machine
	if !reflect.DeepEqual(after, before) {
		for _, j := range before.Jobs() {
			if have := after.Job(j.ID); !reflect.DeepEqual(have, j) {
				t.Errorf("job %s:\nhave %+v\nwant %+v", j.ID, have, j)
			}
		}
		t.Fatal("the restored state differs")
	}
	if !bytes.Equal(encodeSnapshot(t, after), encodeSnapshot(t, before)) {
		t.Error("a snapshot of what came back has other bytes")
	}
}

func TestSnapshotRefusesDamage(t *testing.T) {
	good := encodeSnapshot(t, fullState(t))
	for i := range good {
		bad := bytes.Clone(good)
		bad[i] ^= 0x10
		if _, _, err := readSnapshot(bytes.NewReader(bad)); err == nil {
			t.Fatalf("byte %d of %d flipped: it is accepted", i, len(good))
		}
	}
	for n := 0; n < len(good); n += 7 {
		if _, _, err := readSnapshot(bytes.NewReader(good[:n])); !errors.Is(err, errDamaged) {
			t.Fatalf("cut off at %d of %d bytes: %v", n, len(good), err)
		}
	}
	if _, _, err := readSnapshot(bytes.NewReader(append(bytes.Clone(good), 0))); err == nil {
		t.Error("a byte after the end mark is accepted")
	}
	newer := bytes.Clone(good)
	newer[len(snapshotMagic)]++
	if _, _, err := readSnapshot(bytes.NewReader(newer)); err == nil || !strings.Contains(err.Error(), "newer version of fletch") {
		t.Errorf("a newer version: %v", err)
	}
}

// A snapshot that fails its check never becomes a file that counts.
func TestSnapshotsAreCheckedAsTheyAreWritten(t *testing.T) {
	store, err := openSnapshots(filepath.Join(t.TempDir(), snapshotDir), nil)
	if err != nil {
		t.Fatal(err)
	}
	good := encodeSnapshot(t, fullState(t))
	bad := bytes.Clone(good)
	bad[len(bad)/2] ^= 1
	members := raft.Configuration{Servers: []raft.Server{{ID: "m1", Address: "127.0.0.1:1"}}}
	write := func(index uint64, content []byte) error {
		sink, err := store.Create(1, index, 2, members, 1, nil)
		if err != nil {
			t.Fatal(err)
		}
		for len(content) > 0 && err == nil {
			n := min(1000, len(content))
			_, err = sink.Write(content[:n])
			content = content[n:]
		}
		if err != nil {
			return errors.Join(err, sink.Cancel())
		}
		return errors.Join(sink.Close(), sink.Close())
	}
	for _, content := range [][]byte{bad, good[:len(good)-5], nil, append(bytes.Clone(good), 0)} {
		if err := write(9, content); err == nil {
			t.Error("a damaged snapshot is accepted")
		}
	}
	for index := uint64(5); index < 9; index++ {
		if err := write(index, good); err != nil {
			t.Fatal(err)
		}
	}
	list, err := store.List()
	if err != nil || len(list) != snapshotsKept || list[0].Index != 8 || list[1].Index != 7 {
		t.Fatalf("have %+v (%v), want those of 8 and 7", list, err)
	}
	if list[0].Size != int64(len(good)) || list[0].Term != 2 || list[0].ConfigurationIndex != 1 || !reflect.DeepEqual(list[0].Configuration, members) {
		t.Errorf("what raft knows has become %+v", list[0])
	}
	files, err := os.ReadDir(store.dir)
	if err != nil || len(files) != snapshotsKept {
		t.Errorf("%d files are left (%v)", len(files), err)
	}
	name := filepath.Join(store.dir, list[0].ID)
	for i := range frameHeader + 10 {
		flip(t, name, int64(i))
		if _, err := store.List(); !errors.Is(err, errDamaged) {
			t.Errorf("byte %d of what raft knows flipped: %v", i, err)
		}
		flip(t, name, int64(i))
	}
}

// flip changes a byte of a file. A second call changes it back.
func flip(t *testing.T, name string, at int64) {
	t.Helper()
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	b := make([]byte, 1)
	if _, err := f.ReadAt(b, at); err != nil {
		t.Fatal(err)
	}
	b[0] ^= 0x20
	if _, err := f.WriteAt(b, at); err != nil {
		t.Fatal(err)
	}
}

// FuzzReadSnapshot looks for bytes that crash the reader, or that it accepts although no writer writes them.
func FuzzReadSnapshot(f *testing.F) {
	f.Add(encodeSnapshot(f, state.New()))
	f.Add(encodeSnapshot(f, fullState(f)))
	f.Fuzz(func(t *testing.T, content []byte) {
		m, _, err := readSnapshot(bytes.NewReader(content))
		if err == nil && !bytes.Equal(encodeSnapshot(t, m.Machine), content) {
			t.Error("other bytes than a writer's are accepted")
		}
	})
}

// FuzzLoader looks for records, in correct frames, that crash the loader.
func FuzzLoader(f *testing.F) {
	r, err := newFrameReader(bytes.NewReader(encodeSnapshot(f, fullState(f))))
	if err != nil {
		f.Fatal(err)
	}
	var records [][]byte
	for {
		record, err := r.next()
		if err != nil {
			f.Fatal(err)
		}
		if record == nil {
			break
		}
		payload, err := proto.Marshal(record)
		if err != nil {
			f.Fatal(err)
		}
		records = append(records, payload)
	}
	for i := range records {
		f.Add(records[i], records[(i+1)%len(records)], records[(i+2)%len(records)])
	}
	f.Fuzz(func(_ *testing.T, a, b, c []byte) {
		var l loader
		for _, payload := range [][]byte{a, b, c} {
			record := new(api.SnapshotRecord)
			if proto.Unmarshal(payload, record) != nil || l.add(record) != nil {
				return
			}
		}
	})
}

func TestSnapshotFailsIfAnEarlierRecordCannotBeEncoded(t *testing.T) {
	s := state.Snapshot{Audit: []state.AuditEntry{{User: "\xff"}, {User: "ann"}}}
	if _, err := writeSnapshot(new(bytes.Buffer), &s); err == nil {
		t.Error("wrote a snapshot that lacks a record")
	}
}
