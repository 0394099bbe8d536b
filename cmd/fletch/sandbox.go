package main

import (
	"fmt"
	"io"
	"slices"

	"fletch/client"
	"fletch/worker/confine"
)

// sandboxStatus names the kind of a worker's sandbox.
func sandboxStatus(w *client.Worker) string {
	switch {
	case w.Landlock > 0:
		return "landlock"
	case w.Limited:
		return "confined, limited"
	case w.Confined:
		return "confined"
	}
	return "open"
}

// explainSandboxes says what each kind of sandbox that the workers have hides from jobs.
func explainSandboxes(out io.Writer, workers []client.Worker) {
	var kinds []string
	for _, w := range workers {
		switch {
		case w.Landlock > 0:
			kinds = append(kinds, "landlock: "+landlockHides(w.Landlock))
		case w.Confined:
			kinds = append(kinds, "confined: namespaces hide the cluster's secret, the data and staged outputs of other jobs, and other processes")
		}
	}
	slices.Sort(kinds)
	for _, kind := range slices.Compact(kinds) {
		fmt.Fprintf(out, "\n%s\n", kind)
	}
}

func landlockHides(version int) string {
	text := "jobs can't read the cluster's secret, or the data and memory of other jobs, but can reach their staged outputs"
	if version < confine.LandlockSignals {
		text += " and kill other processes"
	}
	return text + "; they can't create entries directly in a directory above the worker's files, so put outputs and saved results in an existing subdirectory"
}

// checkSandbox finds out how a worker would confine jobs on this machine. It returns what the sandbox hides if that is Landlock, or why there is none.
func checkSandbox() (landlock string, err error) {
	sandbox := confine.Sandbox{Hide: []string{"/etc"}, Read: []string{"/etc"}}
	refused := confine.Possible(sandbox, confine.Command...)
	if refused == nil {
		return "", nil
	}
	version, err := confine.LandlockVersion()
	if sandbox.Landlock = true; err == nil {
		err = confine.Possible(sandbox, confine.Command...)
	}
	if err != nil {
		return "", fmt.Errorf("%w; %w", refused, err)
	}
	return landlockHides(version), nil
}
