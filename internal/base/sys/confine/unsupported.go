//go:build !linux

package confine

import (
	"errors"
	"os/exec"
	"syscall"
)

// Other systems run no worker. This file only lets the command line compile there.

var errNeedsLinux = errors.New("a sandbox needs Linux")

// LandlockVersion fails.
func LandlockVersion() (int, error) { return 0, errNeedsLinux }

func unshare(*exec.Cmd) error                { return errNeedsLinux }
func (*spec) runInNamespaces() error         { return errNeedsLinux }
func (*spec) runWithLandlock() error         { return errNeedsLinux }
func maskDirectory(string) (bool, error)     { return false, errNeedsLinux }
func maskerSockets() ([2]int, error)         { return [2]int{}, errNeedsLinux }
func explainLandlock(string) string          { return "" }
func ancestors([]string) []string            { return nil }
func startInGroup(*syscall.SysProcAttr, int) {}
