// Package running tests fletch run with good jobs, bad input and functions that fail.
package running

import (
	"testing"

	"fletch/test/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

func TestScripts(t *testing.T) {
	clitest.RunScripts(t, "testdata", clitest.Commands{"compress": compress, "damage": damage, "killed": killed})
}
