package client

import (
	"strings"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// TestSecretsNeedEncryption submits to a master that does not encrypt, and that would accept the job.
func TestSecretsNeedEncryption(t *testing.T) {
	c := start(t, 1)
	c.lead(c.masters[0])
	client := c.client(t, time.Minute, 0)
	s := Submission{ID: "a", Graph: &plan.Graph{}, Env: map[string]string{"A": "b"}}
	if _, err := client.Submit(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	s.Secrets = map[string]string{"KEY": "a value"}
	if _, err := client.Submit(t.Context(), s); fault.ClassOf(err) != fault.Permanent || !strings.HasPrefix(err.Error(), "this cluster is open") {
		t.Errorf("with a secret: %v", err)
	}
}
