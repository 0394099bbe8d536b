package local_test

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"iter"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
	"fletch/report"
	"fletch/test/seed"
)

// linesFile writes lines to a new file.
func linesFile(t *testing.T, lines int, line func(i int) string) string {
	t.Helper()
	var text bytes.Buffer
	for i := range lines {
		text.WriteString(line(i) + "\n")
	}
	name := filepath.Join(t.TempDir(), "in.txt")
	if err := os.WriteFile(name, text.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// runLines runs a job that writes lines, and returns its parts by name.
func runLines(t *testing.T, config local.Config, lines func(*engine.Job) engine.Dataset[string]) (map[string]string, report.Job) {
	t.Helper()
	out, job := filepath.Join(t.TempDir(), "out"), engine.NewJob("scale")
	textio.Write(lines(job), out)
	summary, err := local.Run(t.Context(), job, config)
	if err != nil {
		t.Fatalf("with %+v: %v", config, err)
	}
	return parts(files(t, out)), summary
}

func sortedLines(text string) []string { return slices.Sorted(strings.Lines(text)) }

func tasksOf(j report.Job) (tasks []int) {
	for _, s := range j.Stages {
		tasks = append(tasks, s.Tasks)
	}
	return tasks
}

// sourceFile is source with a file that is large enough to be cut into slices. Its keys are long, so that shuffles have several runs.
func sourceFile(t *testing.T, r *rand.Rand, n int) func(*engine.Job) stream {
	records := source(engine.NewJob("scratch"), r, n).want
	for i := range records {
		records[i].Key = strconv.Itoa(r.IntN(n/4)) + strings.Repeat("-", 300) + records[i].Key[:1]
		if i%3 == 0 {
			records[i].Key = strings.Repeat("hot", 100)
		}
	}
	name := linesFile(t, n, func(i int) string { return lineOf(records[i]) })
	return func(job *engine.Job) stream {
		return stream{engine.Map(textio.Read(job, name), func(line string) kv {
			key, value, _ := strings.Cut(line, " ")
			n, _ := strconv.ParseInt(value, 10, 64)
			return engine.Pair(key, n)
		}), records, true}
	}
}

func lineOf(r kv) string { return r.Key + " " + strconv.FormatInt(r.Value, 10) }

// TestRandomJobsWithAnySlots compares the files of random jobs. Unless a join has left the order open, they must be the same byte for byte.
func TestRandomJobsWithAnySlots(t *testing.T) {
	first := seed.Get(t)
	for seed := first; seed < first+uint64(*randomJobs); seed++ {
		t.Run(fmt.Sprintf("FLETCH_TEST_SEED=%d", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 1))
			a, b := sourceFile(t, r, 70_000), sourceFile(t, r, 20_000)
			var chain []step
			var path []string
			for len(chain) < 3 {
				next := steps[r.IntN(len(steps))]
				loops := strings.HasPrefix(next.name, "Iterate")
				if loops && len(chain) > 0 { // a loop multiplies the records, so it stays alone
					continue
				}
				if chain, path = append(chain, next), append(path, next.name); loops {
					break
				}
			}
			var reference map[string]string
			for _, config := range []local.Config{{Parallelism: 1, MemoryBytes: 80 << 20}, {Parallelism: 7}, {Parallelism: 64, MemoryBytes: 8 << 30}} {
				var want []kv
				fixed := true
				got, _ := runLines(t, config, func(job *engine.Job) engine.Dataset[string] {
					s, other := a(job), b(job)
					for _, step := range chain {
						s, other = small(step.add(s, other)), s
						fixed = fixed && s.fixed && !strings.Contains(step.name, "Join")
					}
					want = s.want
					return engine.Map(s.in, lineOf)
				})
				var lines strings.Builder
				for _, r := range want {
					lines.WriteString(lineOf(r) + "\n")
				}
				if !slices.Equal(sortedLines(strings.Join(slices.Collect(maps.Values(got)), "")), sortedLines(lines.String())) {
					t.Fatalf("%v with %+v: the records are wrong", path, config)
				}
				if reference == nil {
					reference = got
				} else if fixed && !maps.Equal(got, reference) {
					t.Errorf("%v with %+v: %d parts differ from the %d of one slot", path, config, len(got), len(reference))
				}
			}
		})
	}
}

// TestBatchesWithAnySlots writes Arrow files, which show where batches end.
func TestBatchesWithAnySlots(t *testing.T) {
	type row struct {
		Kind  string
		Words []string
		Even  *bool
	}
	in := linesFile(t, 20_000, func(i int) string { return fmt.Sprintf("%d %0*d", i%3, 1+i%2000+i/19_999<<20, i) })
	var reference map[string]string
	for _, config := range []local.Config{{Parallelism: 1, MemoryBytes: 16 << 30}, {Parallelism: 64, MemoryBytes: 16 << 30}, {Parallelism: 2, MemoryBytes: 64 << 20}} {
		out, job := filepath.Join(t.TempDir(), "out"), engine.NewJob("batches")
		rows := func(lines engine.Dataset[string]) engine.Dataset[row] {
			return engine.Map(lines, func(line string) row {
				if len(line)%2 == 0 {
					return row{line[:1], strings.Fields(line), new(true)}
				}
				return row{line[:1], []string{line}, nil}
			})
		}
		arrowio.WriteWith(rows(textio.Read(job, in)), out, sink.By("Kind"), sink.FileSize(4<<20))
		arrowio.Write(rows(engine.Union(textio.Read(job, in), engine.Distinct(textio.Read(job, in)))), "-")
		printed := capture(t, &os.Stdout)
		_, err := local.Run(t.Context(), job, config)
		stdout := printed()
		if err != nil {
			t.Fatal(err)
		}
		got := parts(files(t, out))
		if got["-"] = stdout; reference == nil {
			reference = got
		}
		if len(got) != len(reference) || len(got) < 7 || len(stdout) < 40e6 {
			t.Errorf("with %+v, the files are %v, and %d bytes are printed", config, names(got), len(stdout))
		}
		for name := range reference {
			if got[name] != reference[name] {
				t.Errorf("with %d slots and %d bytes, %s differs", config.Parallelism, config.MemoryBytes, name)
			}
		}
	}
}

func TestEverySlotGetsATask(t *testing.T) {
	in := linesFile(t, 40_000, func(i int) string { return fmt.Sprintf("%0999d", i) })
	_, summary := runLines(t, local.Config{Parallelism: 64}, func(job *engine.Job) engine.Dataset[string] {
		lengths := engine.Count(engine.Map(engine.Distinct(textio.Read(job, in)), func(s string) int { return len(s) }))
		return engine.Map(lengths, func(r engine.KV[int, int64]) string { return fmt.Sprint(r) })
	})
	if tasks := tasksOf(summary); len(tasks) != 3 || tasks[0] < 100 || tasks[1] < 100 || tasks[2] != 1 {
		t.Errorf("the stages have %v tasks", tasks)
	}
}

func TestSplitSize(t *testing.T) {
	in := linesFile(t, 1000, func(i int) string { return fmt.Sprintf("%099d", i) })
	read := func(job *engine.Job) engine.Dataset[string] { return textio.Read(job, in) }
	if got, _ := runLines(t, local.Config{SplitBytes: 10_000}, read); len(got) != 10 || len(got["part-00009.txt"]) != 10_000 {
		t.Errorf("the parts are %v", names(got))
	}
	job := engine.NewJob("tiny")
	textio.Write(read(job), filepath.Join(t.TempDir(), "out"))
	if _, err := local.Run(t.Context(), job, local.Config{SplitBytes: 5}); err == nil || !strings.Contains(err.Error(), "use 1KiB to") {
		t.Errorf("splits of 5 bytes: %v", err)
	}
}

// TestMoreTasksForASmallResult follows both kinds of advice for a last stage that leaves cores idle.
func TestMoreTasksForASmallResult(t *testing.T) {
	in := linesFile(t, 40_000, func(i int) string { return fmt.Sprintf("%0999d", i) })
	type lines = engine.Dataset[string]
	asItIs := func(in lines) lines { return in }
	for _, c := range []struct {
		partitions int
		then       func(lines) lines
		tasks      int
	}{
		{0, asItIs, 16},
		{128, asItIs, 128},
		{0, func(in lines) lines { return engine.Repartition(in, 128) }, 128},
	} {
		got, summary := runLines(t, local.Config{Parallelism: 64, Partitions: c.partitions}, func(job *engine.Job) lines {
			byLine := engine.KeyBy(textio.Read(job, in), func(s string) string { return s })
			keys := engine.GroupByKey(byLine, func(key string, _ iter.Seq[string]) iter.Seq[string] {
				return slices.Values([]string{key})
			})
			return engine.Map(c.then(keys), strings.ToUpper)
		})
		if tasks := tasksOf(summary); tasks[len(tasks)-1] != c.tasks || len(got) != c.tasks {
			t.Errorf("the stages have %v tasks and write %d parts, want %d of both at the end", tasks, len(got), c.tasks)
		}
	}
}

// TestSmallInputThatGrows makes 40 MB of 400 numbers.
func TestSmallInputThatGrows(t *testing.T) {
	for name, shuffle := range map[string]func(engine.Dataset[string]) engine.Dataset[string]{
		"fold": func(in engine.Dataset[string]) engine.Dataset[string] { return engine.Distinct(in) },
		"sort": func(in engine.Dataset[string]) engine.Dataset[string] {
			return engine.SortBy(in, engine.Asc(func(s string) string { return s }))
		},
	} {
		for _, each := range []int{1, 100} {
			got, summary := runLines(t, local.Config{Parallelism: 64}, func(job *engine.Job) engine.Dataset[string] {
				return shuffle(engine.FlatMap(engine.Range(job, 0, 400), func(n int64) iter.Seq[string] {
					return func(yield func(string) bool) {
						for i := 0; i < each && yield(fmt.Sprintf("%-999d", int(n)+400*i)); i++ {
						}
					}
				}))
			})
			if tasks := tasksOf(summary); (each == 1) != (len(got) == 1) || each > 1 && tasks[len(tasks)-1] < 16 {
				t.Errorf("%s of %d lines: %d parts, and the stages have %v tasks", name, 400*each, len(got), tasks)
			}
			if len(got) > 16 {
				t.Errorf("%s: a small result has %d parts", name, len(got))
			}
		}
	}
}

// TestHotKeyOfAJoin joins rows of which half have one key, with an input that is too large for a lookup.
func TestHotKeyOfAJoin(t *testing.T) {
	const rows, keys = 100_000, 40_000
	left := linesFile(t, rows, func(i int) string { return fmt.Sprintf("%05d %0394d", i%2*(i/2), i) })
	right := linesFile(t, keys, func(i int) string { return fmt.Sprintf("%05d %0494d", i, i) })
	keyed := func(job *engine.Job, name string) engine.Dataset[engine.KV[string, string]] {
		return engine.KeyBy(textio.Read(job, name), func(s string) string { return s[:5] })
	}
	var reference map[string]string
	for _, slots := range []int{1, 64} {
		journal := filepath.Join(t.TempDir(), "journal")
		got, _ := runLines(t, local.Config{Parallelism: slots, Journal: journal}, func(job *engine.Job) engine.Dataset[string] {
			type pair = engine.KV[string, string]
			return engine.LeftJoinOn(keyed(job, left), keyed(job, right), sameKey, func(l pair, r engine.Optional[pair]) string {
				return fmt.Sprint(l.Value[394:], " ", r.Valid)
			})
		})
		if text, err := os.ReadFile(journal); !bytes.Contains(text, []byte(`"stripes":`)) {
			t.Errorf("with %d slots, the journal has no stripes; error %v", slots, err)
		}
		var all []string
		for name, text := range got {
			lines := sortedLines(text)
			if all = append(all, lines...); len(lines) > 3*rows/len(got) || reference != nil && !slices.Equal(lines, sortedLines(reference[name])) {
				t.Errorf("with %d slots, %s has %d lines; there are %d parts", slots, name, len(lines), len(got))
			}
		}
		slices.Sort(all)
		for i := range rows {
			if want := fmt.Sprintf("%06d %v\n", i, i%2*(i/2) < keys); len(all) != rows || all[i] != want {
				t.Fatalf("with %d slots there are %d lines, or %q is missing", slots, len(all), want)
			}
		}
		reference = got
	}
}

// TestSampleStaysTheSame pins the checksum of a sample, because a seed must choose the same records in every build.
func TestSampleStaysTheSame(t *testing.T) {
	in := linesFile(t, 200_000, func(i int) string { return fmt.Sprintf("%099d", i) })
	got, _ := runLines(t, local.Config{Parallelism: 64}, func(job *engine.Job) engine.Dataset[string] {
		order, lines := engine.Desc(func(s string) string { return s }), textio.Read(job, in)
		return engine.SortBy(engine.Union(engine.Sample(lines, 0.001, 1), engine.Sample(engine.SortBy(engine.Distinct(lines), order), 0.001, 2)), order)
	})
	if sum := crc32.ChecksumIEEE([]byte(got["part-00000.txt"])); len(got) != 1 || sum != 0xe1c1a8c4 {
		t.Errorf("the sample has %d parts, and the checksum %#x", len(got), sum)
	}
}
