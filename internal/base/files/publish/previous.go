package publish

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// checkPrevious returns an error unless an output may replace or extend what is at its path.
//
// Replacing removes a directory with everything in it, so all of that must look like an output. Appending removes
// nothing, but the directory may hold only files, and directories such as country=DE.
func checkPrevious(path string, loc plan.Location) error {
	return checkExisting(path, loc, func() (string, error) {
		if loc.Mode == plan.Create {
			return "it exists", nil
		}
		return unexpectedEntry(path, loc.Mode)
	})
}

// checkExisting returns an error if something is at a path that can't be swapped, or for which refuse gives a reason.
func checkExisting(path string, loc plan.Location, refuse func() (reason string, _ error)) error {
	info, err := vfs.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("output %s: %w", path, err)
	}
	reason := whyNotSwappable(path, info)
	if reason == "" {
		reason, err = refuse()
	}
	switch {
	case err != nil:
		return fmt.Errorf("output %s: look at what is there: %w", path, err)
	case reason == "":
		return nil
	case loc.Mode == plan.Create:
		return manifest.Exists(path, loc.By)
	}
	return manifest.MayNotChange(path, loc.Mode, reason)
}

// whyNotSwappable returns why a directory can't be exchanged for another one. It returns an empty string if it can.
func whyNotSwappable(path string, info fs.FileInfo) (reason string) {
	switch {
	case info.Mode()&fs.ModeSymlink != 0:
		return "it is a symbolic link: name the directory itself"
	case !info.IsDir():
		return "it is not a directory: remove it or choose another output"
	}
	if vfs.IsMountPoint(path) {
		return "it is the root of a file system: name a directory below it"
	}
	for _, find := range []func() (string, error){os.Getwd, os.UserHomeDir} {
		dir, err := find()
		if err != nil {
			continue
		}
		if other, err := vfs.Stat(dir); err == nil && vfs.SameFile(info, other) {
			return "it is the working directory or the home directory: name a directory below it"
		}
	}
	if refusal := vfs.Access(path, unix.W_OK|unix.X_OK); refusal != nil {
		return "this user can't write to it: " + refusal.Error()
	}
	return ""
}

// unexpectedEntry describes the first entry of a directory that does not belong to an output. It returns an empty string if there is none.
func unexpectedEntry(path string, mode plan.Mode) (reason string, err error) {
	entries, err := vfs.ReadDir(path)
	if err != nil || len(entries) == 0 {
		return "", err
	}
	if complete, err := localfs.IsTaken(filepath.Join(path, manifest.Name)); err != nil {
		return "", err
	} else if mode == plan.Replace && !complete {
		return manifest.NotAnOutput, nil
	}
	return unexpectedAmong(entries, path, mode)
}

func unexpectedAmong(entries []fs.DirEntry, path string, mode plan.Mode) (reason string, err error) {
	for _, e := range entries {
		inner := filepath.Join(path, e.Name())
		switch {
		case e.IsDir() && strings.Contains(e.Name(), "=") && !vfs.IsMountPoint(inner):
			below, err := vfs.ReadDir(inner)
			if err == nil {
				reason, err = unexpectedAmong(below, inner, mode)
			}
			if err != nil || reason != "" {
				return reason, err
			}
		case e.Name() == manifest.StagingName && hasManifestLeftovers(path):
			return "a job with sink.CommitByManifest has begun it meanwhile: run this job again when that one has " +
				"ended, or give this one the option too", nil
		case !e.Type().IsRegular(), mode == plan.Replace && !manifest.IsReplaceable(e.Name()):
			return manifest.Foreign(inner), nil
		}
	}
	return "", nil
}

// identity distinguishes a directory from others that had its name before, or get it later. It is the same on all
// machines that see the directory, and empty if there is none.
func identity(path string) (string, error) {
	info, err := vfs.Lstat(path)
	if localfs.IsMissing(err) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	text, err := vfs.ReadRegular(filepath.Join(path, manifest.Name), manifest.MaxBytes)
	if localfs.IsMissing(err) {
		return fmt.Sprint(localfs.StampOf(info).Inode), nil
	}
	return fmt.Sprintf("%d %08x", localfs.StampOf(info).Inode, crc32.Checksum(text, localfs.Castagnoli)), err
}
