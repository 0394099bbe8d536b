package worker

import (
	"slices"

	"fletch/internal/cluster/plugins"
)

// A job names the program that opens its plugin: that of its submitter. So this worker runs jobs of any build. The program is
// kept next to the plugins, unless it is this program.

// file is one of the files that run a job: its plugin, the program that opens the plugin, or the archive of the files that it ships.
type file struct {
	sha256  string
	archive bool
}

// storeOf returns the store for a file. Jobs can read all plugins, so archives are kept apart. It may be called from anywhere.
func (w *Worker) storeOf(f file) *plugins.Store {
	if f.archive {
		return w.archives
	}
	return w.plugins
}

// files returns the files that a job needs.
func (j *job) files() []file {
	var files []file
	if plugin := j.order.GetPlugin(); plugin != "" {
		files = append(files, file{sha256: plugin})
	}
	if program := j.order.GetProgram(); program != "" {
		files = append(files, file{sha256: program})
	}
	if archive := j.order.GetEnvironment().GetFiles(); archive != "" {
		files = append(files, file{sha256: archive, archive: true})
	}
	return files
}

// isThisProgram reports whether a file is the worker's own program. It may be called from anywhere.
func (a *agent) isThisProgram(sha256 string) bool {
	own, err := plugins.ThisSum()
	return err == nil && own == sha256 // otherwise a master has it
}

// has reports whether a file is here and checked.
func (a *agent) has(f file) bool {
	if !a.checked[f] {
		return false
	}
	_, here := a.storeOf(f).Path(f.sha256)
	return here || a.isThisProgram(f.sha256)
}

// needs reports whether a job's waiting attempts need one of its files. The steps of a plain job with files don't open the plugin, so a wrong
// input is reported while the plugin is still on its way.
func (j *job) needs(f file) bool {
	return f.sha256 != j.order.GetPlugin() || j.hasWaitingTasks() || j.preload || j.stepsNeedPlugin()
}

func (j *job) stepsNeedPlugin() bool { return j.order.GetGraph().StepsNeedCode() }

// hasFiles reports whether the files that a job's waiting attempts need are here and checked.
func (a *agent) hasFiles(j *job) bool {
	return !slices.ContainsFunc(j.files(), func(f file) bool { return j.needs(f) && !a.has(f) })
}

// programOf returns the SHA-256 of the program that runs a job, or an empty string if that is this program.
func (a *agent) programOf(j *job) string {
	if program := j.order.GetProgram(); program != "" && !a.isThisProgram(program) {
		return program
	}
	return ""
}

// executorFor returns an executor for a job: the spare one if it fits, or a new one. The next spare will run the same program.
func (a *agent) executorFor(j *job) *child {
	c, program, data := a.spare, a.programOf(j), ""
	if a.hidden != nil {
		data = j.dir
	}
	if j.order.GetEnvironment() != nil { // a process gets its variables when it starts
		return a.spawn(program, data, a.environmentOf(j))
	}
	if j.order.GetPlugin() == "" && a.program != "" { // the spare stays for the next job
		return a.spawn("", data, jobEnvironment{})
	}
	a.spare, a.program = nil, program
	if c != nil && c.program == program && c.assignDataDir(j, a.sandbox()) {
		return c
	}
	if c != nil {
		c.dismiss()
	}
	return a.spawn(program, data, jobEnvironment{})
}

// executable returns the path of a program, even if its file has disappeared. Falling back to this program could open the job's plugin and compute
// something else.
func (w *Worker) executable(program string) string {
	if program == "" {
		return w.config.Executable
	}
	path, _ := w.plugins.Path(program)
	return path
}
