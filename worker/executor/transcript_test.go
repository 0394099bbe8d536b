package executor

import (
	"bytes"
	"encoding/base64"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

var record = flag.String("record", "", "write what agent and executor say to each other to this `file`: only for a new version of the protocol")

// place stands in a transcript for the directory of the job's files.
const place = "/recorded"

// transcript is what an agent and an executor have said to each other while they ran a job of two stages. Each line has the direction, >
// to the executor and < from it, and a message in base64. Messages that come at any time, such as progress, are left out.
type transcript struct{ lines []string }

func (r *transcript) add(direction string, m proto.Message, dir string) error {
	m = proto.Clone(m)
	replaceTexts(m.ProtoReflect(), dir, place)
	wire, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	r.lines = append(r.lines, direction+" "+base64.StdEncoding.EncodeToString(wire))
	return err
}

// replaceTexts replaces a text in all strings and bytes of a message.
func replaceTexts(m protoreflect.Message, from, to string) {
	replaced := func(v protoreflect.Value) protoreflect.Value {
		switch x := v.Interface().(type) {
		case string:
			return protoreflect.ValueOfString(strings.ReplaceAll(x, from, to))
		case []byte:
			return protoreflect.ValueOfBytes(bytes.ReplaceAll(x, []byte(from), []byte(to)))
		case protoreflect.Message:
			replaceTexts(x, from, to)
		}
		return v
	}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.IsMap():
		case f.IsList():
			for i := range v.List().Len() {
				v.List().Set(i, replaced(v.List().Get(i)))
			}
		case f.Message() != nil:
			replaceTexts(v.Message(), from, to)
		default:
			m.Set(f, replaced(v))
		}
		return true
	})
}

// TestRecord writes a transcript.
func TestRecord(t *testing.T) {
	var r transcript
	dir := t.TempDir()
	input := writeTranscriptInput(t, dir)
	w := plans(t, counts, input, filepath.Join(dir, "out"))
	w.dir = filepath.Join(dir, "blocks")
	if err := os.Mkdir(w.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	w.stage(t)
	a := newAgent(t, opens(counts))
	say := func(m *api.AgentMessage) {
		a.send(m)
		if err := r.add(">", m, dir); err != nil {
			t.Fatal(err)
		}
	}
	hear := func(n int) {
		for _, m := range heard(a, n) {
			if err := r.add("<", m, dir); err != nil {
				t.Fatal(err)
			}
		}
	}
	hear(1)
	say(&api.AgentMessage{Message: &api.AgentMessage_Load{Load: w.message()}})
	hear(1)
	say(&api.AgentMessage{Message: &api.AgentMessage_Epochs{Epochs: &api.Epochs{Standing: []uint64{3}, Latest: 4}}})
	say(&api.AgentMessage{Message: &api.AgentMessage_Limits{Limits: &api.SetLimits{MemoryBytes: 128 << 20}}})
	var producers []string
	for i := range w.splits {
		w.splits[i].Files[0].Stamp = "" // the file is another one when the transcript is replayed
		producers = append(producers, fmt.Sprintf("map-%d", i))
		task := plan.Task{Index: i, Split: &w.splits[i]}
		say(&api.AgentMessage{Message: &api.AgentMessage_Start{Start: &api.StartAttempt{Attempt: producers[i], Task: api.TaskOf(&task)}}})
		hear(1)
	}
	say(&api.AgentMessage{Message: &api.AgentMessage_Producers{Producers: &api.Producers{
		Stage: 1, Version: 7, Workers: []string{""}, Attempts: producers, Holders: make([]uint32, len(producers)),
		Exchanges: []*api.ExchangeProducers{{Exchange: int32(w.stages[1].Root), Attempts: []uint32{0, 1}}},
	}}})
	for p := range w.stages[1].Partitions {
		task := plan.Task{Stage: 1, Index: p, Lo: p, Hi: p + 1}
		say(&api.AgentMessage{Message: &api.AgentMessage_Start{Start: &api.StartAttempt{Attempt: fmt.Sprintf("reduce-%d", p), Task: api.TaskOf(&task), Producers: 7}}})
		hear(1)
	}
	if err := a.leave(); err != nil {
		t.Error(err)
	}
	if last := r.lines[len(r.lines)-1]; !strings.HasPrefix(last, "< ") {
		t.Errorf("the transcript ends with %s", last)
	}
	if *record != "" {
		if err := os.WriteFile(*record, []byte(strings.Join(r.lines, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// writeTranscriptInput writes the input of a transcript's job and returns its glob.
func writeTranscriptInput(t *testing.T, dir string) string {
	t.Helper()
	for i, text := range []string{"to be or not to be\n", "that is\nthe question\n"} {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("%d.txt", i)), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, "*.txt")
}

// heard returns the next messages of a transcript's kinds.
func heard(a *agent, n int) (list []*api.ExecutorMessage) {
	a.t.Helper()
	for len(list) < n {
		select {
		case m := <-a.from:
			if m.GetLog() == nil && m.GetProgress() == nil {
				list = append(list, m)
			}
		case err := <-a.served:
			a.t.Fatalf("the executor has ended: %v", err)
		case <-a.t.Context().Done():
			a.t.Fatal("the executor says nothing")
		}
	}
	return list
}

// TestRecordedAgent has an earlier build's agent of this protocol run a job in this executor. It must hear the same.
func TestRecordedAgent(t *testing.T) {
	text, err := os.ReadFile(fmt.Sprintf("testdata/protocol%d.txt", api.Protocol))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	writeTranscriptInput(t, dir)
	if err := os.Mkdir(filepath.Join(dir, "blocks"), 0o700); err != nil { // the agent makes it
		t.Fatal(err)
	}
	plans(t, counts, filepath.Join(dir, "*.txt"), filepath.Join(dir, "out")).stage(t)
	a := newAgent(t, opens(counts))
	for line := range strings.Lines(string(text)) {
		replay(t, a, strings.TrimSpace(line), dir)
	}
	if err := a.leave(); err != nil {
		t.Error(err)
	}
}

// replay says a line of a transcript, or compares it with what the executor says.
func replay(t *testing.T, a *agent, line, dir string) {
	t.Helper()
	direction, text, _ := strings.Cut(line, " ")
	wire, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	if direction == ">" {
		m := &api.AgentMessage{}
		if err := proto.Unmarshal(wire, m); err != nil {
			t.Fatal(err)
		}
		replaceTexts(m.ProtoReflect(), place, dir)
		a.send(m)
		return
	}
	want := &api.ExecutorMessage{}
	if err := proto.Unmarshal(wire, want); err != nil {
		t.Fatal(err)
	}
	have := heard(a, 1)[0]
	if said(have) != said(want) {
		t.Errorf("the executor says\n%s\nand to an earlier agent it said\n%s", said(have), said(want))
	}
}

// said returns what matters of an executor's message.
func said(m *api.ExecutorMessage) string {
	switch m := m.GetMessage().(type) {
	case *api.ExecutorMessage_Hello:
		return "hello"
	case *api.ExecutorMessage_Loaded:
		return fmt.Sprintf("loaded: %v", m.Loaded.GetError().Err())
	case *api.ExecutorMessage_Ended:
		r := m.Ended.GetResult()
		text := fmt.Sprintf("%s ended: %v, %d rows in, %d out", m.Ended.GetAttempt(), m.Ended.GetError().Err(), r.GetMetrics().GetRowsIn(), r.GetMetrics().GetRowsOut())
		for _, s := range r.GetShuffles() {
			filled := slices.DeleteFunc(slices.Clone(s.GetBytes()), func(n int64) bool { return n == 0 })
			text += fmt.Sprintf("; exchange %d has %d partitions, %d of them with rows", s.GetExchange(), len(s.GetBytes()), len(filled))
		}
		for _, p := range r.GetParts() {
			text += fmt.Sprintf("; part %d of sink %d has %d rows, %d bytes, CRC32C %08x", p.GetPartition(), p.GetSink(), p.GetRows(), p.GetBytes(), p.GetCrc32C())
		}
		return text
	}
	return fmt.Sprint(m)
}
