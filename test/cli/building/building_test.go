// Package building tests how fletch build and fletch run find and compile a job.
package building

import (
	"testing"

	"fletch/test/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

func TestScripts(t *testing.T) { clitest.RunScripts(t, "testdata", nil) }
