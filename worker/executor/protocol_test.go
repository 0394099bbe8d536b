package executor

import (
	"errors"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/internal/cluster/api"
	"fletch/test/fakebuild"
)

func TestAgentOfOtherProtocolIsRefused(t *testing.T) {
	for _, build := range fakebuild.Others() {
		theirs, stream := pair(t, unix.SOCK_STREAM)
		theirFiles, files := pair(t, unix.SOCK_SEQPACKET)
		build.Serve(t, newOneConn(theirs))
		err := Serve(t.Context(), Config{Open: opens(counts), Agent: stream, Files: files})
		advice := build.Advice("upgrade the cluster", "rebuild the job")
		if !errors.Is(err, api.ErrProtocol) || !strings.Contains(err.Error(), advice) {
			t.Errorf("protocol %d: %v", build, err)
		}
		if err := theirFiles.Close(); err != nil {
			t.Error(err)
		}
	}
}
