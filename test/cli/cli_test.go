// Package cli tests the command fletch as a user meets it: a built binary, real jobs, real signals and full disks.
// The packages below it have more such tests, so that none takes over three minutes.
package cli

import (
	"testing"

	"fletch/test/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

var commands = clitest.Commands{
	"plugin":  cachedPlugin,
	"signal":  signalFletch,
	"samples": printSamples,

	"until":     fletchUntil,
	"latest":    latestJob,
	"leader":    clusterLeader,
	"interrupt": interruptFletch,
	"unstaged":  awaitUnstaged,
}

func TestScripts(t *testing.T) { clitest.RunScripts(t, "testdata/script", commands) }
