package checkpoint

import (
	"errors"
	"hash/crc32"
	"io"
	"testing"

	"fletch/internal/base/plan"
)

func emptyDir(t *testing.T) Dir {
	t.Helper()
	d, err := Open(t.Context(), &plan.Graph{Checkpoints: &plan.Checkpoints{Dir: t.TempDir()}})
	must(t, err)
	return d
}

// TestWrongSeals reads seals whose checksums are right.
func TestWrongSeals(t *testing.T) {
	d := emptyDir(t)
	for name, test := range map[string]struct {
		id         string
		partitions [2]int
		want       error
	}{
		"intact":                   {"x", [2]int{0, 1}, nil},
		"of another checkpoint":    {"y", [2]int{0, 1}, plan.ErrDamaged},
		"with a piece twice":       {"x", [2]int{1, 1}, plan.ErrDamaged},
		"with pieces out of order": {"x", [2]int{1, 0}, plan.ErrDamaged},
	} {
		pieces := []plan.Part{{Partition: test.partitions[0]}, {Partition: test.partitions[1]}}
		must(t, d.folder.Put(t.Context(), sealPrefix+"x", appendValue(nil, format, &seal{ID: test.id, Pieces: pieces})))
		if _, err := d.readSeal(t.Context(), "x"); !errors.Is(err, test.want) {
			t.Errorf("a seal %s: %v", name, err)
		}
	}
}

func TestDamagedQuarantine(t *testing.T) {
	d, lines := emptyDir(t), "bad\n"
	part := plan.Part{Name: "q", Rows: 1, Bytes: int64(len(lines)), CRC32C: crc32.Checksum([]byte(lines), castagnoli)}
	for stored, want := range map[string]error{lines: nil, "bed\n": plan.ErrDamaged, "bad": plan.ErrDamaged} {
		must(t, d.PutQuarantine(t.Context(), part, func(w io.Writer) error { _, err := io.WriteString(w, stored); return err }))
		if err := d.Quarantine(t.Context(), part, func([]byte) error { return nil }); !errors.Is(err, want) {
			t.Errorf("%q: %v", stored, err)
		}
	}
}
