package main

import (
	"fmt"
	"io"
	"os"
	"slices"

	"fletch/client"
	"fletch/cmd/fletch/internal/cluster"
	"fletch/internal/base/sys/confine"
	"fletch/internal/base/text/terminal"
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

// warnUnconfined says if the workers of a local cluster have no sandbox, and how jobs can get secrets all the same.
func warnUnconfined(out io.Writer, r *cluster.Result) {
	if len(r.Unconfined) == 0 {
		return
	}
	all, which := len(r.Unconfined) == len(r.Workers), "some"
	if all {
		which = "the"
	}
	const effect = "jobs can read each other's data and the cluster's secret"
	fmt.Fprintf(out, "warning: %s workers have no sandbox, so %s\n", which, effect)
	fmt.Fprintf(out, "  reason: %s\n", terminal.Line(r.Unconfined[0].Unconfined))
	if !all || slices.ContainsFunc(r.Unconfined, func(w client.Worker) bool { return w.UnconfinedSecrets }) {
		return
	}
	fmt.Fprint(out, "  They refuse jobs with --secret-env. --env works, but its values are not encrypted or masked.\n")
	fmt.Fprint(out, "  If you trust all jobs, allow secrets without a sandbox:\n")
	fmt.Fprintf(out, "    %s\n", restart(r.Dir, "FLETCH_UNCONFINED_SECRETS=true"))
	if landlockWouldWork() {
		fmt.Fprint(out, "  Or use Landlock, and put outputs in an existing directory that is not above the cluster's:\n")
		fmt.Fprintf(out, "    %s\n", restart(r.Dir, "FLETCH_SANDBOX=landlock"))
	}
}

// landlockWouldWork tells whether Landlock is this machine's only sandbox, and the user has not turned sandboxes off.
func landlockWouldWork() bool {
	landlock, err := checkSandbox()
	return err == nil && landlock != "" && os.Getenv("FLETCH_UNCONFINED") == ""
}
