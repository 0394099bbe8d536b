package replica

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// commands has one command of each kind, with every field set.
func commands() []state.Command {
	submit := submitOf("a", 2)
	submit.Plan = nil
	submit.Settings = state.Settings{Partitions: 3, MaxRetryable: 4, MaxUser: 5, MaxLost: 6, MaxLineBytes: 1 << 40, Deadline: time.Hour, SingleAttempts: true, MaxFailedRecords: 1e9, MaxFailedShare: 0.5}
	submit.Code = state.Code{Plugin: strings.Repeat("ab", 32), Program: strings.Repeat("cd", 32), Protocol: 1}
	submit.Args, submit.User = []string{"--input", "\xff\x00"}, "ann"
	submit.Splits[3] = []plan.Split{}
	commit := commitOf("a", 1)
	commit.Attempt.Stage, commit.Attempt.StageAttempt = 1, 2
	commit.Worker, commit.Epoch = "w1", 9
	commit.Result.Quarantine = &plan.Quarantine{Records: make([]plan.RecordID, 2), First: "it fails", Part: plan.Part{Sink: 1, Name: "a-quarantine", Rows: 2, Bytes: 3, CRC32C: 4}}
	commit.Result.Shuffles = []plan.ShuffleOutput{{Exchange: 2, Bytes: []int64{0, 5, 1 << 50}}}
	commit.Result.Frequent = []plan.Frequent{{Exchange: 2, Key: "the", Share: 0.5}}
	commit.Result.Metrics.RunNanos, commit.Result.Metrics.WaitNanos, commit.Result.Metrics.ReadNanos, commit.Result.Metrics.WriteNanos = 4, 1, 2, 3
	at := time.Unix(1_700_000_001, 999_999_999).UTC()
	commit.Ordered = at
	running := []state.Ordered{{Attempt: commit.Attempt, At: at, Worker: "w1", Rows: 5, Bytes: 6, Calls: plan.CallCounts{Done: 4}}, {Attempt: commitOf("a", 0).Attempt}}
	calling := submitOf("b", 1)
	calling.Code.Protocol = 2
	calling.Environment = state.Environment{Variables: []string{"A=\xff"}, Encrypted: [][]byte{{1}, {2}}, Files: strings.Repeat("ef", 32)}
	unlisted := calling
	unlisted.Unlisted, unlisted.Plan = true, nil
	logged := calling
	logged.Plan = &plan.Plan{RulesID: "0123", Notes: []string{"checkpoint c is used"}, Stages: []plan.Spec{{
		Root: 1, Nodes: []int{1}, Lookup: plan.LookupLimits{Bytes: 1, Blocks: 2}, InputBytes: 3,
		Inputs: []int{1}, Connector: "\xff", Writes: []plan.OutputKind{plan.Receipts}, OmitEmpty: true,
		Policy: plan.Policy{Slotless: true, SingleAttempts: true, Costly: true, Patience: 14, Limits: []plan.Limit{{Node: 15, Attempts: 16}}},
		Rule: plan.TaskRule{
			Kind: plan.SampledPieces, Tasks: 4, Items: 5, ItemBytes: 6, GroupBytes: 7, GroupPartitions: 8, Sampling: plan.Sampling{Runs: 9, RunBytes: 10, WholeBytes: 11},
		},
		Reuse: plan.StageReuse{Unneeded: true, Omit: []int{12}, Stored: true, Upstream: []int{13}, Volatile: true},
	}}}
	logged.Plan.Loops = []plan.LoopSpec{{Rounds: 1, Next: 3, Done: 4, Head: 2, Name: "Iterate"}}
	sample := &plan.Sample{OneIn: 2, Bytes: 3, Ranges: []plan.SampleRange{{File: 1, Offset: 4, Length: 5}}}
	division := plan.Division{Stage: 1, FiltersJoin: true, Skew: &plan.Skew{Partition: 1, Bytes: 2, MeanBytes: 3}, Shares: []plan.Share{{Hi: 2, Cuts: []int64{1}}, {Lo: 2, Hi: 3, Stripes: 4, Input: 1}, {Lo: 5, Hi: 1 << 40, Weight: 1.5, Sample: sample}}}
	return []state.Command{
		submit,
		logged,
		state.Plan{Job: "b", Divisions: []plan.Division{division}},
		unlisted,
		state.Listed{Job: "b", Splits: submit.Splits, Found: map[int]plan.Found{0: {Files: 1, Example: "\xff"}}, Plan: logged.Plan},
		state.Cleaned{Job: "b"},
		state.Used{Job: "b", Usage: state.Usage{CPU: time.Second, PeakBytes: 7}},
		state.Move{Job: "j", Attempts: []state.AttemptID{{Job: "j", Task: 3, Term: 1, Number: 4}}, From: state.Holder{Worker: "w1", Epoch: 1}, To: state.Holder{Worker: "w2", Epoch: 2}},
		state.Reencrypt{Job: "b", Encrypted: [][]byte{{3}}},
		planOf(submit),
		state.Plan{Job: "a", Skip: []int{2, 4}, FirstAttempts: 3, At: at},
		commit,
		state.Fail{Attempt: commit.Attempt, Worker: "w1", Epoch: 9, Class: fault.FetchFailed, Message: "it is gone", Lost: []state.AttemptID{commitOf("a", 0).Attempt}, At: at, Ordered: at},
		state.Publish{Job: "a", At: at},
		state.Published{Job: "a", At: at, Usage: state.Usage{CPU: time.Second, PeakBytes: 7}},
		state.Abort{Job: "a", Class: fault.Permanent, Message: "the output exists", At: at},
		state.Cancel{Job: "a", Reason: "enough", User: "bob", At: at},
		state.Register{Worker: "w1", Incarnation: "x7", Address: "127.0.0.1:7100", At: at},
		state.Lose{Worker: "w1", Epoch: 7, Reason: "it is silent", At: at, Running: running},
		state.Cancel{Job: "a", At: at, Running: running},
		state.Expire{Job: "a", At: at, Running: running},
		state.Cancel{Job: "a", Counters: map[string]int64{"lines": 1}},
		state.Expire{Job: "a", Counters: map[string]int64{"lines": 2}},
		state.Fail{Attempt: commit.Attempt, Counters: map[string]int64{"lines": 3}},
		state.Fail{Attempt: commit.Attempt, Damaged: true, ExceededBytes: 1 << 30, Replan: state.Replan{Plan: logged.Plan, Splits: []plan.Split{{Opaque: []string{"\xff"}}}}, At: at, Running: running},
		state.Note{Job: "a", Text: "another master leads", At: at},
		state.Note{Job: "a", Incident: state.Incident{
			Kind: state.WorkLost, Stage: 1, Worker: "w1", Drained: true, Store: "s3://b", Detail: "503", Micros: 2,
		}},
		state.Abort{Job: "a", Ending: state.RolledBack},
		state.Fail{Attempt: commit.Attempt, Ending: state.Stopped},
		state.Lose{Worker: "w1", Drained: true},
		state.Expire{Job: "a", At: at},
		state.Audit{User: "ann", Action: "add master", Subject: "m4", At: at},
		state.Publish{Job: "without a time"},
	}
}

func TestCommandsSurviveTheLog(t *testing.T) {
	want := commands()
	var payloads [][]byte
	for _, c := range want {
		payload, err := encodeCommand(c)
		if err != nil {
			t.Fatalf("%T: %v", c, err)
		}
		payloads = append(payloads, payload)
	}
	e, err := decodeEntry(encodeEntry(payloads...))
	if err != nil {
		t.Fatal(err)
	}
	have := e.commands
	if len(have) != len(want) {
		t.Fatalf("%d commands have become %d", len(want), len(have))
	}
	for i := range want {
		if !reflect.DeepEqual(have[i], want[i]) {
			t.Errorf("%T:\nhave %+v\nwant %+v", want[i], have[i], want[i])
		}
	}
}

// A field that is added to a command must be added to its message.
func TestCommandsAreCompletelySet(t *testing.T) {
	set := make(map[reflect.Type]map[string]bool)
	for _, c := range commands() {
		v := reflect.ValueOf(c)
		if set[v.Type()] == nil {
			set[v.Type()] = make(map[string]bool)
		}
		for i := range v.NumField() {
			if !v.Field(i).IsZero() {
				set[v.Type()][v.Type().Field(i).Name] = true
			}
		}
	}
	for typ, fields := range set {
		for field := range typ.Fields() {
			if !fields[field.Name] {
				t.Errorf("the tests of the log don't set %s.%s", typ, field.Name)
			}
		}
	}
}

func TestEncodeCommandRefuses(t *testing.T) {
	tests := []struct {
		name string
		c    state.Command
		want string
	}{
		{"nothing", nil, "can't be replicated"},
		{"what can't be read back", state.Plan{Job: "a", Divisions: []plan.Division{{Stage: -1}}}, "stage"},
		{"an unknown task rule", state.Listed{Job: "a", Plan: &plan.Plan{Stages: []plan.Spec{{Rule: plan.TaskRule{Kind: 99}}}}}, "newer version of fletch"},
		{"an unknown class", state.Abort{Job: "a", Class: fault.Permanent + 1}, "class 7"},
		{"too much", state.Abort{Job: "a", Message: strings.Repeat("x", maxEntryBytes)}, fmt.Sprint("the limit is ", maxEntryBytes)},
	}
	for _, test := range tests {
		if _, err := encodeCommand(test.c); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %q", test.name, err, test.want)
		}
	}
	if _, err := encodeCommand(state.Abort{Job: "a", Message: "not UTF-8: \xff"}); err != nil {
		t.Errorf("a message that is not UTF-8: %v", err)
	}
}

func TestDecodeEntryRefuses(t *testing.T) {
	payload, err := encodeCommand(state.Publish{Job: "a"})
	if err != nil {
		t.Fatal(err)
	}
	good := encodeEntry(payload)
	for i := entryVersionBytes; i < len(good); i++ {
		bad := append([]byte{}, good...)
		bad[i] ^= 0x40
		if _, err := decodeEntry(bad); !errors.Is(err, errDamaged) {
			t.Errorf("byte %d flipped: %v", i, err)
		}
	}
	newer := append([]byte{}, good...)
	newer[0]++
	if _, err := decodeEntry(newer); err == nil || !strings.Contains(err.Error(), "newer version of fletch") {
		t.Errorf("a newer version: %v", err)
	}
	if _, err := decodeEntry(encodeEntry([]byte{0x0a, 0x00})); !errors.Is(err, errUnknownKind) {
		t.Errorf("a command of no kind: %v", err)
	}
	for n := range good {
		if _, err := decodeEntry(good[:n]); err == nil {
			t.Errorf("an entry of %d of %d bytes is accepted", n, len(good))
		}
	}
}

const entryVersionBytes = 1

// FuzzDecodeEntry looks for payloads that crash the decoder, or that it decodes but can't encode again.
func FuzzDecodeEntry(f *testing.F) {
	for _, c := range commands() {
		payload, err := encodeCommand(c)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(payload)
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		e, err := decodeEntry(encodeEntry(payload))
		if err != nil {
			return
		}
		for _, c := range e.commands {
			again, err := encodeCommand(c)
			if err != nil {
				t.Fatalf("%T was read, but can't be written: %v", c, err)
			}
			if back, err := decodeEntry(encodeEntry(again)); err != nil || !reflect.DeepEqual(back.commands[0], c) {
				t.Fatalf("%+v becomes %+v (%v)", c, back, err)
			}
		}
	})
}

// TestTasksAreCompact plans a job with many splits, whose paths the command must not repeat.
func TestTasksAreCompact(t *testing.T) {
	const tasks = 10_000
	o, err := state.New().Apply(submitOf("a", tasks))
	if err != nil {
		t.Fatal(err)
	}
	if payload, err := encodeCommand(planlog.New().Next(o.Job, epoch)); err != nil || len(payload) < tasks || len(payload) > tasks+100 {
		t.Errorf("%d tasks take %d bytes: %v", tasks, len(payload), err)
	}
}
