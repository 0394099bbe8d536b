package confine

import (
	"fmt"
	"os"
	"regexp"
)

var sharedRoot = regexp.MustCompile(`(?m)^(\S+ ){4}/ .* (shared|master):`)

// View returns a text that changes when the file systems change in a way that a program in this sandbox would miss, because it is already running.
func (r *Sandbox) View() string {
	view, err := os.ReadFile("/proc/self/mountinfo")
	if !r.Landlock {
		if err != nil || sharedRoot.Match(view) { // as under systemd: mounts and unmounts propagate into the namespace
			return ""
		}
		return string(view)
	}
	for _, dir := range ancestors(r.Hide) {
		if info, err := os.Stat(dir); err == nil {
			view = fmt.Appendln(view, dir, info.ModTime().UnixNano())
		}
	}
	return string(view)
}
