package client

import (
	"errors"
	"strings"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/test/fakebuild"
)

// The client must neither wait for another leader nor send a call that changes something.
func TestMasterOfOtherProtocolIsRefused(t *testing.T) {
	for _, build := range fakebuild.Others() {
		c, err := New(Config{Masters: []string{build.Master(t)}, Timeout: time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		_, err = c.RemoveMaster(t.Context(), "m1", "ann")
		advice := build.Advice("use the cluster's version", "upgrade this program")
		if !errors.Is(err, api.ErrProtocol) || !strings.Contains(err.Error(), advice) {
			t.Errorf("protocol %d: %v", build, err)
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
}
