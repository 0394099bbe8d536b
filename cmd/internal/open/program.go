package open

import (
	"debug/buildinfo"
	"path"

	"fletch/worker/executor"
)

// becomeProgram gives a plugin's code the job's name and arguments. Otherwise it would see those of this process.
func becomeProgram(plugin string, args []string) {
	name := "job"
	if info, err := buildinfo.ReadFile(plugin); err == nil { // if the file is wrong, opening it gives a better error
		name = path.Base(info.Path)
	}
	executor.SetArgs(name, args)
}
