package manifest

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"fletch/internal/base/plan"
	_ "fletch/test/seed"
)

func removalOf(commits ...string) (r plan.Removal) {
	for _, text := range commits {
		r.Quarantine = append(r.Quarantine, plan.Quarantined{
			Rows:   int64(strings.Count(text, "\n")),
			Bytes:  int64(len(text)),
			CRC32C: crc32.Checksum([]byte(text), castagnoli),
		})
	}
	return r
}

func wantRemainder(t rapid.TB, file, want string, commits ...string) {
	var got strings.Builder
	r, err := RemainderOf(strings.NewReader(file), int64(len(file)), new(removalOf(commits...)))
	if err = errors.Join(err, r.Copy(&got)); err != nil || got.String() != want || r.Size() != int64(len(want)) {
		t.Errorf("%.40q without %.40q is %.40q, want %.40q: %v", file, commits, &got, want, err)
	}
}

func TestRemainder(t *testing.T) {
	long := strings.Repeat("x", readBytes+1) + "\n"
	wantRemainder(t, "a\n"+long+"b\n", "a\nb\n", long)
	wantRemainder(t, "a\nb\na\nc\na\n", "b\na\n", "c\n", "a\n", "missing\n", "a\n")
	rapid.Check(t, func(t *rapid.T) {
		file := rapid.StringMatching(`([ab]{0,2}\n){0,30}a?`).Draw(t, "file")
		lines := rapid.StringMatching(`([ab]{0,2}\n){1,3}`).Draw(t, "lines")
		wantRemainder(t, file, strings.Replace("\n"+file, "\n"+lines, "\n", 1)[1:], lines)
	})
}

type brokenFile struct{}

func (brokenFile) ReadAt([]byte, int64) (int, error) { return 0, fmt.Errorf("get: %w", io.EOF) }

func TestRemainderOfUnreadableFile(t *testing.T) {
	if _, err := RemainderOf(brokenFile{}, 2, new(removalOf("a\n"))); err == nil {
		t.Error("the lines count as missing")
	}
}
