package main

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/google/pprof/profile"

	"fletch/client"
	"fletch/internal/base/text/terminal"
)

const (
	// profileTime is how long the cluster may take to send the profiles of a job that has ended.
	profileTime = time.Minute
	// maxPlainProfileBytes limits an executor's profile after decompression.
	maxPlainProfileBytes = 64 << 20
)

// checkProfile returns an error if no profile can be written to path. It leaves the file as it is.
func checkProfile(path string) error {
	if path == "-" {
		return usagef("--profile -: want the name of a file")
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err == nil {
		return errors.Join(f.Close(), os.Remove(path))
	}
	if errors.Is(err, fs.ErrExist) {
		f, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o666) // it may be a link to a new file
	}
	if err != nil {
		return fmt.Errorf("create the job's profile: %w", err)
	}
	return f.Close()
}

// watchProfile returns a function that warns unless a job's process has written a profile to path since this call.
func watchProfile(path string, stderr io.Writer) (check func()) {
	before, missing := os.Stat(path)
	return func() {
		now, err := os.Stat(path)
		if err != nil || now.Mode().IsRegular() && (now.Size() == 0 || missing == nil && now.ModTime().Equal(before.ModTime())) {
			fmt.Fprintln(stderr, "warning: no profile was written: the job has run nothing, or has crashed")
		}
	}
}

// saveProfile writes the profiles of an ended job to path, as one. All problems are warnings, so the exit code is that of the job.
func saveProfile(ctx context.Context, cluster *client.Client, id, path string, stderr io.Writer) {
	warn := func(format string, args ...any) {
		fmt.Fprintf(stderr, "warning: %s\n", terminal.Line(fmt.Sprintf(format, args...)))
	}
	ctx, cancel := context.WithTimeoutCause(ctx, profileTime, fmt.Errorf("the workers have not sent all of it within %v", profileTime))
	defer cancel()
	workers, err := cluster.Profiles(ctx, id)
	if err != nil {
		warn("the profile is incomplete: %v", err)
	}
	merged := mergeProfiles(workers, warn)
	if merged == nil {
		warn("no profile was written: the cluster has none of this job")
		return
	}
	var b bytes.Buffer
	if err = merged.Write(&b); err == nil {
		err = os.WriteFile(path, b.Bytes(), 0o666)
	}
	if err != nil {
		warn("could not write the job's profile: %v", err)
	}
}

// mergeProfiles returns the sum of all profiles that can be read, or nil if there is none. It warns of each worker that lacks some.
func mergeProfiles(workers map[string]client.Profiles, warn func(format string, args ...any)) (merged *profile.Profile) {
	for _, id := range slices.Sorted(maps.Keys(workers)) {
		w := workers[id]
		for data := bytes.NewReader(w.Data); data.Len() > 0; w.Executors-- {
			sum, err := addProfile(merged, data)
			if err != nil {
				w.Problem = cmp.Or(w.Problem, err.Error())
				break
			}
			merged = sum
		}
		if w.Problem != "" || w.Executors > 0 {
			warn("the profile lacks samples of worker %s: %s", id,
				cmp.Or(w.Problem, "an executor has crashed, was killed, or had too large a profile"))
		}
	}
	return merged
}

// addProfile reads the next profile of data, and returns the sum of it and merged, which may be nil.
func addProfile(merged *profile.Profile, data *bytes.Reader) (*profile.Profile, error) {
	member, err := gzip.NewReader(data)
	if err != nil {
		return nil, err
	}
	member.Multistream(false)
	plain, err := io.ReadAll(io.LimitReader(member, maxPlainProfileBytes+1))
	if err != nil {
		return nil, err
	}
	if len(plain) > maxPlainProfileBytes {
		return nil, fmt.Errorf("a profile has more than %d MiB", maxPlainProfileBytes>>20)
	}
	p, err := profile.ParseUncompressed(plain)
	if err == nil {
		err = p.CheckValid()
	}
	if err != nil {
		return nil, err
	}
	if merged == nil {
		return p, nil
	}
	duration := max(merged.DurationNanos, p.DurationNanos) // executors run at the same time, and Merge would add their durations
	merged, err = profile.Merge([]*profile.Profile{merged, p})
	if err == nil {
		merged.DurationNanos = duration
	}
	return merged, err
}
