package publish

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs/hookfs"
)

// TestQuarantineAfterDeath publishes a quarantine. The first master dies at each step in turn, and the next one
// continues.
func TestQuarantineAfterDeath(t *testing.T) {
	texts := []string{"{}\n", "", strings.Repeat("x", 100_000) + "\n"}
	hookfs.Deaths(t, func(t *testing.T, m *hookfs.Mortal) {
		path, parts := staged(t)
		o, err := JoinOutput("job-1", at(path))
		must(t, err)
		var quarantine []plan.Part
		for i, text := range texts {
			quarantine = append(quarantine, writePart(t, o, "q", i, text))
		}
		first, err := AdoptOutput("job-1", at(path))
		must(t, err)
		if err := publishAs(m, first, parts, quarantine...); err != nil && !errors.Is(err, hookfs.ErrDied) {
			t.Fatalf("published with %v", err)
		}
		second, err := AdoptOutput("job-1", at(path))
		must(t, err)
		must(t, second.Publish(parts, quarantine...))
		must(t, second.Publish(parts, quarantine...))
		wantAlone(t, path, "out")

		text, err := os.ReadFile(filepath.Join(path, manifest.Name))
		must(t, err)
		var got manifest.Manifest
		must(t, json.Unmarshal(text, &got))
		content, err := os.ReadFile(filepath.Join(path, manifest.QuarantineName))
		must(t, err)
		sum := fmt.Sprintf("%08x", crc32.Checksum(content, localfs.Castagnoli))
		if want := strings.Join(texts, ""); string(content) != want || got.Quarantine == nil || *got.Quarantine != (manifest.Part{Name: manifest.QuarantineName, Rows: 2, Bytes: int64(len(want)), CRC32C: sum}) {
			t.Errorf("the quarantine has %d of %d bytes, the manifest says %+v", len(content), len(want), got.Quarantine)
		}
		files, err := ListInput(t.Context(), path)
		if err != nil || len(files) != len(parts) {
			t.Errorf("as an input it has the files %v, %v", files, err)
		}
	})
}

func TestDamagedQuarantine(t *testing.T) {
	path, parts := staged(t)
	o, err := openShared("job-1", at(path))
	must(t, err)
	damaged := writePart(t, o, "q", 0, "{}\n")
	damaged.CRC32C++
	faulttest.Want(t, o.Publish(parts, damaged), fault.Permanent, "q.00000 has 3 bytes")
	wantNothing(t, kinds[0], path)
}
