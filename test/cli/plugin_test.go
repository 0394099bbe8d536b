package cli

import (
	"os"
	"path/filepath"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"

	"fletch/test/internal/clitest"
)

// building is held while a script looks for a shared plugin or builds it.
var building sync.Mutex

// linkPlugin is the command
//
//	plugin PACKAGE FILE
//
// which stands in for fletch build PACKAGE -o FILE, but builds each package once for all scripts. FILE is a symbolic link.
func linkPlugin(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: plugin PACKAGE FILE")
	}
	building.Lock()
	defer building.Unlock()
	shared := filepath.Join(clitest.Bin, filepath.Base(args[0])+".so")
	if _, err := os.Stat(shared); err != nil {
		ts.Check(ts.Exec("fletch", "build", args[0], "-o", shared))
	}
	ts.Check(os.Symlink(shared, ts.MkAbs(args[1])))
}
