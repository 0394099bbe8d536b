// Package xdg finds Fletch's directories in the user's home. They follow the XDG Base Directory Specification on every
// platform, whereas os.UserConfigDir and os.UserCacheDir lead to ~/Library on macOS. This package is not an API.
package xdg

import (
	"fmt"
	"os"
	"path/filepath"
)

// Config returns the path of an entry in the directory for settings.
func Config(name string) (string, error) { return path("XDG_CONFIG_HOME", ".config", name) }

// Cache returns the directory for files that can be made again.
func Cache() (string, error) { return path("XDG_CACHE_HOME", ".cache", "") }

// State returns the path of an entry in the directory for the user's secret and the data of daemons.
func State(name string) (string, error) { return path("XDG_STATE_HOME", ".local/state", name) }

func path(variable, inHome, name string) (string, error) {
	if dir := os.Getenv(variable); dir != "" {
		return filepath.Abs(filepath.Join(dir, "fletch", name))
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("find ~/%s/fletch: %w: set that variable or %s", inHome, err, variable)
	}
	return filepath.Join(home, inHome, "fletch", name), nil
}
