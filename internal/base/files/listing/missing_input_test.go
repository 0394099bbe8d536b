package listing

import (
	"errors"
	"os"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

// An input whose files the conditions exclude is not missing: every machine would find the same.
func TestExcludedInputIsNotMissing(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(os.Mkdir(dir+"/day=1", 0o700), os.WriteFile(dir+"/day=1/a.csv", []byte("a\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	otherDay, err := where.New("day", "=", []any{2})
	if err != nil {
		t.Fatal(err)
	}
	for pattern, want := range map[string]bool{dir: false, dir + "/*/*.csv": false, dir + "/none": true, dir + "/none/*": true} {
		_, err := listDisk(t.Context(), pattern, []where.Condition{otherDay}, nil)
		if _, missing := errors.AsType[*plan.MissingInputError](err); err == nil || missing != want {
			t.Errorf("%s: missing is %v for the error %v", pattern, missing, err)
		}
	}
}
