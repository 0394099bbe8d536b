package plan

import (
	"slices"
	"testing"
)

func TestChecksumsCompose(t *testing.T) {
	hashes := []uint64{3, 1 << 63, 5, 0, 0, 7}
	reversed := slices.Clone(hashes)
	slices.Reverse(reversed)
	for _, ordered := range []bool{false, true} {
		whole := ChecksumOf(hashes, ordered)
		for cut := range len(hashes) + 1 {
			if both := ChecksumOf(hashes[:cut], ordered).Then(ChecksumOf(hashes[cut:], ordered)); both != whole {
				t.Errorf("ordered %v, cut at %d: %v, want %v", ordered, cut, both, whole)
			}
		}
		if differs := ChecksumOf(reversed, ordered) != whole; differs != ordered {
			t.Errorf("ordered %v: another order gives another checksum: %v", ordered, differs)
		}
		if whole.Then(Checksum{}).Known() || (Checksum{}).Then(whole).Known() {
			t.Error("rows that were not hashed give a known checksum")
		}
	}
}

// TestRankedChecksums renumbers the nodes between two runs, as adding an operator to another branch does.
func TestRankedChecksums(t *testing.T) {
	fork := func(node int, sum uint64) Summed { return Summed{Dataset{node, true}, Checksum{sum, 1}} }
	stored := Checksums{fork(1, 10), fork(2, 20), fork(4, 40)}.Ranked([]int{0, 1, 4, 5})
	want := Checksums{fork(3, 10), fork(7, 40)}
	if got := stored.Unranked([]int{2, 3, 7, 9}); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
