package main

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"fletch/local"
)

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
