package listing

import (
	"strings"
	"testing"

	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
)

func TestSecretsInNames(t *testing.T) {
	for _, name := range []string{
		"https://host.invalid/a.csv?X-Amz-Date=1&X-Amz-Signature=SECRET", "https://host.invalid/a.csv?X-Goog-Signature=SECRET", "http://host.invalid/a?sv=1&sig=SECRET#x",
		"https://host.invalid/a?Signature=SECRET", "https://host.invalid/a?access_token=SECRET", "https://host.invalid/a?api-key=SECRET", "https://me:SECRET@host.invalid/a",
		"s3://key:SECRET@bucket/a", "s3://bucket/a?endpoint=http://me:SECRET@host.invalid", "s3://bucket/a?b?region=x&endpoint=http://SECRET%40host.invalid:x",
		"az://container/a?sv=1&sig=SECRET", "s3://bucket/a?X-Amz-Signature=SECRET",
	} {
		graph := &plan.Graph{Nodes: []plan.Node{{Source: &plan.Input{Patterns: []string{"data", name}}}}}
		listed := func() error { _, err := Splits(t.Context(), []string{name}); return err }
		for _, err := range []error{pathname.AbsoluteInputs(graph), listed()} {
			if err == nil || !strings.Contains(err.Error(), "stored with the job") || strings.Contains(err.Error(), "SECRET") {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}
