package publish

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

// A job dies just after its swap, and the output changes before another process completes its commit.
func TestResumedAppendRestoresNothing(t *testing.T) {
	for name, change := range map[string]func(t *testing.T, path string){
		"replaced": func(t *testing.T, path string) { publishText(t, "next", replacing(path), "next") },
		"compacted": func(t *testing.T, path string) {
			original, err := OpenConsumed(t.Context(), appending(path))
			must(t, err)
			loc := replacing(path)
			loc.Consumes, err = original.CopyFor(original.Manifest)
			must(t, err)
			publishText(t, "next", loc, "next")
		},
		"part deleted": func(t *testing.T, path string) { must(t, os.Remove(path+"/part-00000-old.txt")) },
	} {
		t.Run(name, func(t *testing.T) {
			withOutput(t, func(t *testing.T, path string) {
				late := filepath.Join(path, "part-late.txt")
				o, parts := beginRun(t, path, "killed", nil)
				dying := hookfs.New(vfs.OS{}, hookfs.OpExchange, func(c hookfs.Call) error {
					must(t, errors.Join(os.WriteFile(late, nil, 0o666), c.Perform()))
					return hookfs.ErrDied
				})
				must(t, o.Keep(true))
				err := hookfs.RunOn(dying, func() error { return o.swap(parts, nil) })
				if !errors.Is(err, hookfs.ErrDied) {
					t.Fatal(err)
				}
				change(t, path)
				finisher, err := AdoptOutput("killed", namedRun(path, "killed"))
				must(t, err)
				must(t, finisher.Publish(parts))
				if old := exists(path + "/part-00000-old.txt"); old || exists(late) != (name == "part deleted") {
					t.Errorf("the output has the old part: %t, and the late file: %t", old, exists(late))
				}
				wantAlone(t, path, "out")
			})
		})
	}
}
