package cli

import (
	"github.com/rogpeppe/go-internal/testscript"

	"fletch/test/gobuild"
	"fletch/test/internal/clitest"
)

// cachedPlugin is the command
//
//	plugin DIRECTORY FILE
//
// which stands in for fletch build DIRECTORY -o FILE, but builds only if the job or fletch has changed.
func cachedPlugin(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: plugin DIRECTORY FILE")
	}
	dir, path := ts.MkAbs(args[0]), ts.MkAbs(args[1])
	ts.Check(gobuild.Plugin(dir, path, clitest.Fletch(), func() error {
		return ts.Exec("fletch", "build", dir, "-o", path)
	}))
}
