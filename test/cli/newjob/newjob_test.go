// Package newjob tests fletch init. A new job has its own copy of Fletch's sources, which takes a while to compile.
package newjob

import (
	"testing"

	"fletch/test/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

func TestScripts(t *testing.T) { clitest.RunScripts(t, "testdata", nil) }
