// Package userdir finds the directories in which Fletch keeps a user's data on this machine:
//
//	$XDG_STATE_HOME/fletch/<name>                         the data of a master, a worker or the local cluster
//	$XDG_CACHE_HOME/fletch/<kind>/<hash of the package>   a built job
//	$XDG_CACHE_HOME/fletch/programs/<SHA-256>             a program that was packed with a plugin
//	$XDG_CACHE_HOME/fletch/sums/<version of a file>       a symbolic link whose text is the SHA-256 of a fletch program
//
// This package is not an API.
package userdir

import (
	"fmt"
	"os"
	"path/filepath"
)

// State returns the directory for the data of a process or cluster.
func State(name string) (string, error) {
	if dir := os.Getenv("XDG_STATE_HOME"); dir != "" {
		return filepath.Join(dir, "fletch", name), nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("find the directory of the %s: %w: set that variable or XDG_STATE_HOME", name, err)
	}
	return filepath.Join(home, ".local", "state", "fletch", name), nil
}

// Cache returns the directory for built jobs.
func Cache() (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find a directory for built jobs: %w: set one of these variables", err)
	}
	return filepath.Join(dir, "fletch"), nil
}
