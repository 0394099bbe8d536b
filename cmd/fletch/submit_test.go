package main

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"fletch/local"
)

func TestSubmitExplainsFlagsOfRun(t *testing.T) {
	c := &cli.Context{Command: submitCommand()}
	for _, name := range flagNames(runCommand()) {
		if isKnown := slices.Contains(flagNames(c.Command), name); isKnown == (runOnlyAdvice(c, name) != "") {
			t.Errorf("fletch submit must have either --%s or advice for it", name)
		}
	}
	var stderr strings.Builder
	code := run(strings.Fields("fletch submit --memory 64MiB p.so"), io.Discard, &stderr)
	const want = "a setting of the workers: fletch worker --memory"
	if code != local.ExitUsage || !strings.Contains(stderr.String(), want) {
		t.Errorf("exit code %d: %s", code, &stderr)
	}
}

func TestSubmitPointsToRunForExplain(t *testing.T) {
	const want = "fletch run --explain JOB"
	var stderr strings.Builder
	code := run(strings.Fields("fletch submit --id n --redo --explain p.so"), io.Discard, &stderr)
	if code != local.ExitUsage || !strings.Contains(stderr.String(), want) {
		t.Errorf("before the job: exit code %d: %s", code, &stderr)
	}
	err := misplaced(&cli.Context{Command: submitCommand()}, errors.New("flag provided but not defined: -explain"))
	if !strings.Contains(err.Error(), want) {
		t.Errorf("after the job: %v", err)
	}
}
