// Package host is what a program needs to run jobs' plugins: the commands "executor serve", "describe" and "run", each of which
// opens one plugin in a process of its own. Only Fletch itself calls them. The program fletch has them, and so has cmd/executor,
// which fletch build makes for a job whose engine, modules or version of Go are not those of fletch. This package is not an API.
package host

import (
	"context"

	"fletch/internal/submit/describe"
	"fletch/plugins"
	"fletch/plugins/internal/command"
	"fletch/plugins/open"
)

// Main runs a command: serve, describe or run.
func Main(ctx context.Context, args []string) error {
	return command.Run(ctx, command.Code{Check: check, Open: open.Open}, args)
}

// check is plugins.Preflight, but does not hash a file that the parent process has verified.
func check(path, sha256 string) error {
	if version, err := plugins.FileVersion(path); err == nil && version == describe.Verified() {
		return plugins.Fits(path)
	}
	_, err := plugins.Preflight(path, sha256)
	return err
}
