package local_test

import (
	"iter"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/local"
	"fletch/report"
)

// compute stands for a slow function: like one, it keeps its runner. The time is that of package synctest, in which
// nothing else takes any.
func compute() { time.Sleep(300 * time.Millisecond) }

type slowToEncode struct{ text string }

func (s slowToEncode) MarshalBinary() ([]byte, error) { compute(); return []byte(s.text), nil }

func (s *slowToEncode) UnmarshalBinary(text []byte) error { s.text = string(text); return nil }

// TestTimeGoesToItsOperator runs several tasks on one core. Each job has a fast Map, and one slow function.
func TestTimeGoesToItsOperator(t *testing.T) {
	type pairs = engine.Dataset[residue]
	for want, slow := range map[string]func(in pairs) pairs{
		"Filter": func(in pairs) pairs { return engine.Filter(in, func(residue) bool { compute(); return true }) },
		"Reduce": func(in pairs) pairs { return engine.Reduce(in, func(a, b int64) int64 { compute(); return a + b }) },
		"DistinctBy.key": func(in pairs) pairs {
			return engine.DistinctBy(in, func(r residue) int64 { compute(); return r.Value })
		},
		"Process": func(in pairs) pairs {
			return engine.Process(in, func(t *engine.Task, r residue, emit func(residue)) error {
				emit(r)
				return t.Do(func() error { compute(); return nil })
			})
		},
		"ProcessGroups": func(in pairs) pairs {
			return engine.ProcessGroups(in, func(_ *engine.Task, key int64, all iter.Seq[int64], emit func(residue)) error {
				for v := range all {
					compute()
					emit(engine.Pair(key, v))
				}
				return nil
			})
		},
		"Repartition": func(in pairs) pairs {
			moved := engine.Repartition(engine.Map(in, func(residue) slowToEncode { return slowToEncode{} }), 2)
			return engine.Map(moved, func(slowToEncode) residue { return residue{} })
		},
	} {
		t.Run(want, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				job := engine.NewJob("slow")
				parts := engine.Repartition(engine.Range(job, 0, 40), 4)
				out := slow(engine.Map(parts, func(n int64) residue { return engine.Pair(int64(0), n) }))
				csvio.Write(out, filepath.Join(t.TempDir(), "out"))
				done, err := local.Run(t.Context(), job, local.Config{Parallelism: 1})
				if err != nil {
					t.Fatal(err)
				}
				for _, s := range done.Stages {
					if m := s.Metrics; m.ReadNanos+m.WriteNanos+m.SpillWaitNanos > 0 {
						t.Errorf("the time of functions counts as I/O in stage %d: %+v", s.ID, m)
					}
				}
				blames := regexp.MustCompile(`spends (9\d|100)% of its time in ` + want + ` \(\S+\)\. `)
				isRight := func(a report.Advice) bool { return blames.MatchString(a.Text) }
				if !slices.ContainsFunc(done.Advice, isRight) {
					t.Errorf("the advice is %+v", done.Advice)
				}
			})
		})
	}
}
