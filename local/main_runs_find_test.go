package local

import (
	"strings"
	"testing"

	"fletch/report"
)

func TestFindSaysWhyThereIsNoRun(t *testing.T) {
	dir := t.TempDir()
	for want, found := range map[string]*report.Runs{
		"not yet read":   {File: dir + "/new", Unread: &report.Unread{}},
		"does not exist": {File: dir + "/never"},
		"is a directory": {File: dir},
		"the arguments":  {File: "s3://bucket/a"},
	} {
		if text := notFoundError(found).Error(); !strings.Contains(text, want) || !strings.Contains(text, found.File) {
			t.Errorf("the error is %q, want %q", text, want)
		}
	}
}
