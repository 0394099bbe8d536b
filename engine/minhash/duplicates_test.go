package minhash

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
	"fletch/test/seed"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type numbered = engine.KV[int, string]

func textOf(n numbered) string { return n.Value }

func ExampleDistinct() {
	texts := engine.FromSlice(engine.NewJob("news"), []string{
		"the ferry to Orsa will not run on Monday because a storm is expected in the sound",
		"The ferry to Orsa will not run on Monday, because a storm is expected in the sound. Share!",
	})
	fmt.Println(local.Collect(context.Background(), Distinct(texts, func(s string) string { return s }, Config{})))
	// Output: [The ferry to Orsa will not run on Monday, because a storm is expected in the sound. Share!] <nil>
}

func collect[V any](t *testing.T, d engine.Dataset[engine.KV[int, V]], config local.Config) []engine.KV[int, V] {
	t.Helper()
	got, err := local.CollectWith(t.Context(), d, config)
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(got, func(a, b engine.KV[int, V]) int { return a.Key - b.Key })
	return got
}

// The texts are overlapping windows of one long text, so most of a group match only through others.
func TestDuplicatesAgainstAllPairs(t *testing.T) {
	random, c := seed.Rand(t), Config{ShingleWords: 3, Bands: 9, Rows: 5}
	words := randomWords(random, 3000)
	var texts []numbered
	var signatures []Signature
	var group []int
	for i := range 200 {
		text := strings.Join(words[random.IntN(2900):][:100], " ")
		texts, signatures, group = append(texts, engine.Pair(i, text)), append(signatures, c.Signature(text)), append(group, i)
		for j := range i {
			if a, b := group[i], group[j]; match(c, signatures[i], signatures[j]) {
				for k := range group {
					if group[k] == max(a, b) {
						group[k] = min(a, b)
					}
				}
			}
		}
	}
	var want []engine.KV[int, int]
	for i, g := range group {
		if i != g {
			want = append(want, engine.Pair(i, g))
		}
	}
	got := collect(t, Duplicates(engine.FromSlice(engine.NewJob("test"), texts), c), local.Config{Partitions: 3, Check: true})
	if !slices.Equal(got, want) || len(want) < 100 {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

// All pairs of the large group would be 350 million edges.
func TestDistinct(t *testing.T) {
	const n = 7000
	texts := []string{"", "?", "", "a b", "A, B", "A, B", "c"}
	var calls atomic.Int64
	records := engine.Map(engine.Range(engine.NewJob("test"), 0, n), func(i int64) numbered {
		if calls.Add(1); int(i) < len(texts) {
			return engine.Pair(int(i), texts[i])
		}
		return engine.Pair(int(i), "not found"+strings.NewReplacer("0", ".", "1", "!").Replace(fmt.Sprintf("%b", i+8193-n)))
	})
	got := collect(t, Distinct(records, textOf, Config{}), local.Config{Partitions: 3})
	if fmt.Sprint(got) != "[{0 } {1 ?} {4 A, B} {6 c} {6999 not found!.............}]" || calls.Load() != n {
		t.Errorf("after %d calls: %.300s", calls.Load(), fmt.Sprint(got))
	}
}

func TestConfigOutOfRange(t *testing.T) {
	for _, c := range []Config{{Rows: -1}, {ShingleWords: 65}, {Bands: 1 << 32, Rows: 1 << 32}} {
		_, err := engine.Declare(func([]string) (*engine.Job, error) {
			return Distinct(engine.FromSlice(engine.NewJob("test"), []numbered{}), textOf, c).Job(), nil
		}, nil)
		if err == nil || !strings.Contains(err.Error(), "out of range") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestConfigOutdatesCheckpoints(t *testing.T) {
	config := local.Config{Checkpoints: t.TempDir(), KeepCheckpoints: true, Resume: true}
	for words, want := range map[int]int64{1: 1, 3: 2} {
		job := engine.NewJob("resumed")
		texts := Distinct(engine.FromSlice(job, []string{"oak elm ash", "ash elm oak"}), strings.ToLower, Config{ShingleWords: words})
		textio.Write(engine.Checkpoint(texts, "distinct", ""), t.TempDir()+"/out")
		done, err := local.Run(t.Context(), job, config)
		if err != nil || done.Outputs[0].Rows != want {
			t.Errorf("with shingles of %d words: %+v, %v", words, done.Outputs, err)
		}
	}
}
