package stored

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// rootFile has the inputRoot in fixtures of 1.8, whose manifests lack it.
const rootFile = "root.txt"

func inputRoot(t *testing.T) string {
	here, err := filepath.EvalSymlinks(workDir)
	must(t, err)
	return here + "/in/"
}

// relocate makes the output "directory" of the source "files" look as if the release had written it in the working
// directory. Files on a disk are identified by their paths without symbolic links, so workDir does not help. It follows
// docs/format/output.md and uses no code of Fletch, which would hide a change of the format.
func relocate(t *testing.T) {
	const manifestFile, listFile, headerBytes, entryBytes, keyBytes = "out/_SUCCESS", "out/.consumed", 16, 16, 12
	manifest, err := os.ReadFile(manifestFile)
	must(t, err)
	recorded, err := os.ReadFile(listFile)
	must(t, err)
	var parsed struct{ Roots []struct{ Path string } }
	must(t, json.Unmarshal(manifest, &parsed))
	var from string
	to := inputRoot(t)
	if len(parsed.Roots) == 0 {
		from = fileContent(rootFile)(t)
	} else {
		from = parsed.Roots[0].Path
		manifest = replace(t, manifest, fmt.Appendf(nil, "%q", from), fmt.Appendf(nil, "%q", to))
	}

	list := recorded
	for _, day := range []int64{1, 2} {
		name, _ := inputFile(day)
		must(t, os.Chtimes(name, time.Time{}, modificationTime(day))) // Unpack does not restore it
		oldKey := sha256.Sum256([]byte(from + filepath.Base(name)))
		newKey := sha256.Sum256([]byte(to + filepath.Base(name)))
		list = replace(t, list, oldKey[:keyBytes], newKey[:keyBytes])
	}
	entries := slices.SortedFunc(slices.Chunk(list[headerBytes:], entryBytes), bytes.Compare)
	list = slices.Concat(list[:headerBytes], bytes.Join(entries, nil))

	manifest = replace(t, manifest, checksum(recorded), checksum(list))
	must(t, os.WriteFile(listFile, list, 0o600))
	must(t, os.WriteFile(manifestFile, manifest, 0o600))
}

func replace(t *testing.T, text, from, to []byte) []byte {
	t.Helper()
	if n := bytes.Count(text, from); n != 1 {
		t.Fatalf("%q occurs %d times in %q", from, n, text)
	}
	return bytes.Replace(text, from, to, 1)
}

func checksum(content []byte) []byte {
	return fmt.Appendf(nil, `"%08x"`, crc32.Checksum(content, crc32.MakeTable(crc32.Castagnoli)))
}
