package suite

import (
	"strings"
	"testing"
)

func TestMissingJavaIsNamed(t *testing.T) {
	t.Setenv("JAVA_HOME", t.TempDir())
	if _, err := againstSpark(t.Context(), Config{}); err == nil || !strings.Contains(err.Error(), "install Java") {
		t.Errorf("error %v", err)
	}
}
