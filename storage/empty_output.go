package storage

import (
	"context"
	"io"
	"strings"

	"fletch/internal/files/manifest"
	"fletch/internal/plan"
)

// isEmptyOutput reports whether a manifest says that its output has no parts. That happens if a job with sink.By wrote no records. Such a
// directory is a valid empty input; any other directory without files is an error.
func isEmptyOutput(ctx context.Context, p Provider, manifestName string) bool {
	f, err := p.Open(ctx, manifestName)
	if err != nil {
		return false
	}
	defer f.Close()
	text, err := io.ReadAll(io.NewSectionReader(f, 0, min(f.Size(), manifest.MaxBytes)))
	m := manifest.Parse(text)
	return err == nil && m.Job != "" && len(m.Parts) == 0
}

// fileIn returns the name of a file in a directory. The options of a store stay at the end.
func fileIn(directory, name string) string {
	directory, options := plan.SplitOptions(directory)
	return strings.TrimSuffix(directory, "/") + "/" + name + options
}
