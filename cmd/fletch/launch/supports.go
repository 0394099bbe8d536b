package launch

import (
	"bytes"
	"fmt"
	"os"

	"fletch/local"
)

// checkSupports refuses a program that would ignore the variable of a command, and perform an ordinary run instead.
// Such a program can't be asked without that risk. But it can only read a variable whose name is in its file.
func (p program) checkSupports(config Config) error {
	var command, variable string
	switch {
	case config.Runs != "":
		command, variable = "fletch runs", local.RunsEnv
	case config.Local.Redo:
		command, variable = "--redo", "FLETCH_REDO"
	case config.Local.Rebuild:
		command, variable = "--rebuild", "FLETCH_REBUILD"
	default:
		return nil
	}
	code, err := os.ReadFile(p.path)
	if err != nil {
		return fmt.Errorf("read the job's program: %w", err)
	}
	if !bytes.Contains(code, []byte(variable)) {
		return fmt.Errorf("%s needs a job that is built with version 1.10 or later, and calls local.Main: "+
			"update its copy of Fletch (fletch vendor), and build it again", command)
	}
	return nil
}
