package tablewrites

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// stagePartitions stages the replacement of the partitions a and b, and returns their files.
func stagePartitions(l *lake) (s *exec.Connector, receipts []string, a, b plan.Written) {
	l.addAsOther("a1 b1 c1")
	s, receipts = l.steps(l.partitions), l.receipts("id", "a2 a3 b2", l.partitions)
	files := must(s.Written(l.t.Context(), "id", receipts))
	slices.SortFunc(files, func(a, b plan.Written) int { return strings.Compare(a.Replaces, b.Replaces) })
	return s, receipts, files[0], files[1]
}

func TestSparing(t *testing.T) {
	for spared, want := range []string{"a2 a3 b2 c1", "a1 b2 c1", "a1 b1 c1"} {
		inBoth(t, func(t *testing.T, l *lake) {
			s, receipts, a, b := stagePartitions(l)
			if a.Rows != 2 || a.Replaces != `Part="a"` && a.Replaces != `1="a"` {
				t.Errorf("got %+v", a)
			}
			sparing := s.Sparing([]string{a.Replaces, b.Replaces}[:spared])
			l.outcome(sparing.Swap(t.Context(), "id", receipts, stateKey, nil, []byte("A")), "")
			l.outcome(s.Cleanup(t.Context(), "id"), "")
			l.expect(want)
			if kept := append(l.names(a.Name), l.names(b.Name)...); len(kept) != 2-spared {
				t.Errorf("with %d spared partitions, the files are %v", spared, kept)
			}
			if _, err := s.Written(t.Context(), "id", receipts); !errors.Is(err, exec.ErrNotStaged) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestDelayedTrySparesLess(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		s, receipts, a, _ := stagePartitions(l)
		delayed := make(chan func() error, 1)
		l.aroundCommit(func(commit func() error) error { delayed <- commit; return errForbidden })
		l.outcome(s.Commit(t.Context(), "id", receipts), "orbidden")
		l.aroundCommit(func(commit func() error) error { return errors.Join((<-delayed)(), commit()) })
		l.outcome(s.Sparing([]string{a.Replaces}).Commit(t.Context(), "id", receipts), "")
		l.outcome(s.Cleanup(t.Context(), "id"), "")
		l.expect("a2 a3 b2 c1")
	})
}
