package pool_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/arrowio"
	"fletch/format/textio"
	"fletch/local"
)

func numbers(n int) (texts []string) {
	for i := range n {
		texts = append(texts, strconv.Itoa(i))
	}
	return texts
}

// answers sends texts to a pool from one task.
func answers(p arrowio.Program, texts ...string) engine.Dataset[answer] {
	job := engine.NewJob("pool")
	return arrowio.Pipe(engine.Repartition(engine.FromSlice(job, texts), 1), arrowio.NewPool[string, answer](job, p))
}

func collect[T any](t *testing.T, in engine.Dataset[T], config local.Config) []T {
	t.Helper()
	got, err := local.CollectWith(t.Context(), in, config)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func TestOneTaskUsesAllPrograms(t *testing.T) {
	for _, c := range []struct {
		processes, slots int
		memory           int64
		want             int
	}{{3, 1, 1 << 30, 3}, {0, 4, 1 << 30, 4}, {0, 64, 300 << 20, 2}, {0, 2, 64 << 20, 1}} {
		p, pids := model(t, c.processes, 7), map[int]int{}
		p.MemoryBytes = 100 << 20
		got := collect(t, answers(p, numbers(700)...), local.Config{Parallelism: c.slots, MemoryBytes: c.memory})
		for i, a := range got {
			if pids[a.PID] = a.Index; a.Text != strconv.Itoa(i) || a.Rows != 7 {
				t.Fatalf("%+v: answer %d is %+v", c, i, a)
			}
		}
		indexes := 0
		for pid, index := range pids {
			if indexes |= 1 << index; syscall.Kill(pid, 0) == nil {
				t.Errorf("%+v: a program outlives the job", c)
			}
		}
		if len(got) != 700 || len(pids) != c.want || indexes != 1<<c.want-1 {
			t.Errorf("%+v: %d answers from %v", c, len(got), pids)
		}
	}
}

// TestProgramsFollowTheMemory takes the room of two programs during the second third of a task, as another pool or job would.
func TestProgramsFollowTheMemory(t *testing.T) {
	p := model(t, 0, 1)
	p.MemoryBytes = 100 << 20
	var task *exec.Task
	var release func()
	out := engine.Map(answers(p, numbers(300)...), func(a answer) int {
		switch a.Text {
		case "100":
			release = task.Ledger.Reserve(2*p.MemoryBytes, true)
		case "200":
			release()
		}
		return a.PID
	})
	ops := out.Job().Program()
	link := ops[len(ops)-1].Link
	ops[len(ops)-1].Link = func(t *exec.Task, to exec.Stream) exec.Stream { task = t; return link(t, to) }
	pids := collect(t, out, local.Config{Parallelism: 4, MemoryBytes: 400 << 20})
	for from, want := range map[int]int{50: 3, 150: 1, 250: 3} {
		got := slices.Compact(slices.Sorted(slices.Values(pids[from : from+50])))
		if len(got) != want || slices.ContainsFunc(got, func(pid int) bool { return syscall.Kill(pid, 0) == nil }) {
			t.Errorf("from record %d on, the programs are %v; want %d that end with the job", from, got, want)
		}
	}
}

// TestLoop has two pools in one stage of a loop. Each starts its program once.
func TestLoop(t *testing.T) {
	job, p := engine.NewJob("pool"), model(t, 1, 5)
	first, second := arrowio.NewPool[string, answer](job, p), arrowio.NewPool[string, answer](job, p)
	next := func(_ int, a answer) int { n, _ := strconv.Atoi(a.Text); return n + 1 }
	out, _ := engine.Iterate(engine.FromSlice(job, []int{0, 10, 20}), 3, func(in engine.Dataset[int]) (engine.Dataset[int], engine.Dataset[bool]) {
		out := engine.Distinct(arrowio.PipeWith(arrowio.PipeWith(in, first, strconv.Itoa, next), second, strconv.Itoa, next))
		return out, engine.Map(out, func(int) bool { return false })
	})
	got := collect(t, out, local.Config{Parallelism: 4})
	if slices.Sort(got); !slices.Equal(got, []int{6, 16, 26}) || len(firstBatches(p)) != 2 {
		t.Errorf("got %v from %d programs", got, len(firstBatches(p)))
	}
}

// TestLifetime has one pool in two stages, and another one in a third, whose results can't exist before the first pool is closed.
func TestLifetime(t *testing.T) {
	job := engine.NewJob("pool")
	first, second := arrowio.NewPool[string, answer](job, model(t, 1, 5)), arrowio.NewPool[string, answer](job, model(t, 1, 5))
	text := func(a answer) string { return a.Text }
	out := arrowio.Pipe(engine.Repartition(engine.FromSlice(job, numbers(100)), 8), first)
	out = arrowio.PipeWith(engine.Repartition(out, 3), first, text, func(before, a answer) answer {
		if a.Text != before.Text || a.PID != before.PID {
			t.Errorf("%+v is followed by %+v", before, a)
		}
		return a
	})
	alive := arrowio.PipeWith(engine.Repartition(out, 3), second, text, func(before, _ answer) bool { return syscall.Kill(before.PID, 0) == nil })
	if got := collect(t, alive, local.Config{Parallelism: 4}); len(got) != 100 || slices.Contains(got, true) {
		t.Errorf("the first pool runs beside the second: %v", got)
	}
}

// TestTypes uses cat, which answers while a batch that is larger than the pipes is still being written.
func TestTypes(t *testing.T) {
	type record struct {
		Text   string
		At     time.Time
		Tags   []string
		Counts map[string]int
		Score  engine.Optional[float64]
		Vector [2]float32
	}
	want := []record{
		{At: time.Unix(0, 0).UTC()},
		{strings.Repeat("x", 9<<20), time.Unix(5, 6).UTC(), []string{"a", ""}, map[string]int{"b": 1}, engine.Some(0.1), [2]float32{1, 2}},
		{At: time.Unix(1, 0).UTC()},
	}
	job := engine.NewJob("pool")
	out := arrowio.Pipe(engine.FromSlice(job, want), arrowio.NewPool[record, record](job, arrowio.Program{Command: []string{"cat"}}))
	if got := collect(t, out, local.Config{Check: true}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %.20v", got)
	}
	vectors := arrowio.Pipe(engine.FromSlice(job, [][]float64{{0.1, 2}, {1}, nil, {3, 4}, {5, 6}, {1, 2, 3}}),
		arrowio.NewPool[[]float64, [2]float32](job, arrowio.Program{Command: []string{"cat"}}))
	if got := collect(t, vectors, local.Config{MaxFailedRecords: 3}); !slices.Equal(got, [][2]float32{{0.1, 2}, {3, 4}, {5, 6}}) {
		t.Errorf("got %v", got)
	}
}

func TestFailures(t *testing.T) {
	for _, c := range []struct {
		texts, script string
		maxFailed     int
		want          string
	}{
		{texts: "a b c poison", want: `arrowio.Pipe.*record 3 of its task \("poison"\).*exit status 1.*Traceback.*ValueError.*--max-failed-records`},
		{texts: "poison1 poison2 poison3", maxFailed: 9, want: "poison1.*has answered no record.*ValueError"},
		{texts: "a poison b poison", maxFailed: 1, want: "too many"},
		{texts: "a drop", want: "1 rows for 2 requests"},
		{texts: "a (null)", want: "record 1 .*column Text: it has no value"},
		{texts: strings.Repeat("a ", 20) + "break", maxFailed: 99, want: "answered before.*ValueError"},
		{texts: strings.Repeat("a ", 20) + "print", want: `"debugging.*standard error`},
		{texts: strings.Repeat("twice ", 100), want: "before it had read a request"},
		{texts: "hang", want: "did not answer within 1ms.*flush"},
		{texts: "a", script: "echo ImportError >&2; exit 3", maxFailed: 9, want: `\): sh failed: exit status 3.*ImportError\nsh is /\S+/sh`},
		{texts: "a", script: "cat", want: "must have one column Text, but has these: value"},
	} {
		p := model(t, 1, 2)
		if c.script != "" {
			p.Command = []string{"sh", "-c", c.script}
		} else if c.texts == "hang" {
			p.Timeout = time.Millisecond
		}
		_, err := local.CollectWith(t.Context(), answers(p, strings.Fields(c.texts)...), local.Config{MaxFailedRecords: c.maxFailed})
		if !regexp.MustCompile("(?s)" + c.want).MatchString(fmt.Sprint(err)) {
			t.Errorf("%s: got %v, want %s", c.texts, err, c.want)
		}
	}
}

func TestRestartsAndQuarantine(t *testing.T) {
	out := engine.Map(answers(model(t, 2, 3), strings.Fields("poison1 a b once c panic d alone e (null) f poison2 g")...), func(a answer) string {
		if a.Text == "panic" {
			panic("downstream")
		}
		return a.Text
	})
	dir := t.TempDir() + "/out"
	textio.Write(out, dir)
	result, err := local.Run(t.Context(), out.Job(), local.Config{MaxFailedRecords: 4})
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(strings.Fields(contents(dir+"/part-*")), " "); got != "a b once c d alone e f g" {
		t.Errorf("got %s", got)
	}
	if got := contents(dir + "/_quarantine.jsonl"); strings.Count(got, "\n") != 4 || strings.Count(got, "exit status 1: ValueError") != 2 {
		t.Errorf("the quarantine has %s", got)
	}
	if !strings.Contains(fmt.Sprint(result.Warnings), "started again") {
		t.Errorf("warnings %q", result.Warnings)
	}
}

// TestBrokenProgramIsReportedSoon checks that the first batch decides. The model must not be loaded for each waiting batch before that.
func TestBrokenProgramIsReportedSoon(t *testing.T) {
	p := model(t, 1, 9)
	_, err := local.Collect(t.Context(), answers(p, slices.Repeat([]string{"poison"}, 90)...))
	if got := strings.Join(firstBatches(p), " "); !strings.Contains(fmt.Sprint(err), "answered no record") || !strings.HasPrefix(got, "9 9 1 1 1") {
		t.Errorf("after batches of %s records: %v", got, err)
	}
}

func TestFirstBatchesAreQuarantined(t *testing.T) {
	if got := collect(t, answers(model(t, 1, 1), "poison1", "poison2", "a", "poison3"), local.Config{MaxFailedRecords: 3}); len(got) != 1 || got[0].Text != "a" {
		t.Errorf("got %v", got)
	}
}

// TestFirstTasksAreQuarantined has one task for each word, so a task can end before the pool has answered anything.
func TestFirstTasksAreQuarantined(t *testing.T) {
	for files, want := range map[string]string{
		"poison":                  "[] <nil>",
		"poison a":                "[a] <nil>",
		"poison1\npoison2 a":      "[a] <nil>",
		"poison poison poison a":  "[a] <nil>",
		"poison1 poison2 poison3": "has answered no record",
	} {
		job, dir := engine.NewJob("pool"), t.TempDir()
		pool := arrowio.NewPool[string, answer](job, model(t, 1, 5))
		var inputs []engine.Dataset[string]
		for i, text := range strings.Split(files, " ") {
			name := filepath.Join(dir, strconv.Itoa(i))
			if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			inputs = append(inputs, textio.Read(job, name))
		}
		out := engine.Map(arrowio.Pipe(engine.Union(inputs[0], inputs[1:]...), pool), func(a answer) string { return a.Text })
		got := fmt.Sprint(local.CollectWith(t.Context(), out, local.Config{MaxFailedRecords: 9, Parallelism: 1}))
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", files, got, want)
		}
	}
}

func TestLoneRecordOfAPartitionIsQuarantined(t *testing.T) {
	for i := range 3 {
		job := engine.NewJob("pool")
		texts := engine.Repartition(engine.FromSlice(job, slices.Insert([]string{"a", "b"}, i, "poison")), 4)
		if got := collect(t, arrowio.Pipe(texts, arrowio.NewPool[string, answer](job, model(t, 1, 5))), local.Config{MaxFailedRecords: 1}); len(got) != 2 {
			t.Errorf("with record %d crashing, got %v", i, got)
		}
	}
}

func TestMissingScript(t *testing.T) {
	_, err := local.Collect(t.Context(), answers(arrowio.Program{Command: []string{"sh", "missing.sh"}}, "a"))
	if !strings.Contains(fmt.Sprint(err), "fletch submit --file missing.sh") {
		t.Errorf("got %v", err)
	}
}

func TestTracebackAfterManyLines(t *testing.T) {
	var log strings.Builder
	collect(t, answers(model(t, 1, 2), "chatter", "once"), local.Config{Log: slog.New(slog.NewTextHandler(&log, nil))})
	if !strings.Contains(log.String(), "ValueError") {
		t.Error("the log lacks the traceback")
	}
}

func TestSearchUpstreamSparesThePrograms(t *testing.T) {
	job, merged := engine.NewJob("pool"), 0
	texts := engine.Map(engine.Repartition(engine.FromSlice(job, []string{"", "a", "b"}), 1), func(s string) string { return s[:1] })
	out := arrowio.PipeWith(texts, arrowio.NewPool[string, answer](job, model(t, 1, 5)), strings.ToUpper, func(string, answer) int { merged++; return merged })
	if got := collect(t, out, local.Config{MaxFailedRecords: 1}); !slices.Equal(got, []int{1, 2}) {
		t.Errorf("got %v", got)
	}
}

func contents(pattern string) string {
	var all []byte
	names, _ := filepath.Glob(pattern)
	for _, name := range names {
		text, _ := os.ReadFile(name)
		all = append(all, text...)
	}
	return string(all)
}

func TestBusyProgramsEndWithTheJob(t *testing.T) {
	out := answers(model(t, 3, 1), "a", "hang", "poison")
	if got := collect(t, engine.Limit(out, 1), local.Config{}); len(got) != 1 {
		t.Errorf("got %v", got)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := local.Collect(ctx, engine.Filter(out, func(answer) bool { cancel(); return true })); err == nil {
		t.Error("the job was not cancelled")
	}
}

func TestDeclaration(t *testing.T) {
	seen := map[string]bool{}
	for i, p := range []arrowio.Program{
		{Command: []string{"a"}}, {Command: []string{"a", "b"}}, {Command: []string{"a"}, Version: "2"}, {Command: []string{"a"}, BatchRows: 2},
		{Command: []string{"a"}, Processes: 2, MemoryBytes: 1, Timeout: 1},
	} {
		ops := answers(p).Job().Program()
		if seen[ops[len(ops)-1].Options] = true; len(seen) != min(i+1, 4) {
			t.Errorf("%+v: %d fingerprints", p, len(seen))
		}
	}
	out := answers(arrowio.Program{Processes: -1})
	arrowio.Pipe(out, arrowio.Pool[answer, int]{})
	if err := out.Job().Err(); !regexp.MustCompile("(?s)no Command.*Processes is -1.*NewPool").MatchString(fmt.Sprint(err)) {
		t.Errorf("got %v", err)
	}
}
