package master

import (
	"strings"
	"testing"

	"fletch/internal/cluster/api"
)

// TestTokenOfOpenCluster adds a token where nobody needs one. Its user could not know the masters by it.
func TestTokenOfOpenCluster(t *testing.T) {
	c := newCluster(t, 1)
	token := &api.Token{Id: "0123456789ab", Name: "ann", Role: "submit", Hash: make([]byte, 32)}
	if _, err := c.client().AddToken(t.Context(), &api.AddTokenRequest{Token: token, ValidMillis: 1000}); err == nil || !strings.Contains(err.Error(), "has no secret") {
		t.Error(err)
	}
}
