// Package upload turns a built job into what a submission needs: it asks the plugin for the job's graph, and sends the plugin and its program to
// a cluster. The command line and package client share it.
//
// This package is not an API.
package upload

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"fletch/api"
	"fletch/internal/plan"
	"fletch/plugins"
	"fletch/plugins/describe"
)

// Cluster takes files: see client.Client.
type Cluster interface {
	HasPlugin(ctx context.Context, sha256 string) (bool, error)
	PutPlugin(ctx context.Context, path, sha256 string) error
	GivePlugin(ctx context.Context, path, sha256 string) error
}

// Job is a job that a cluster has the files of.
type Job struct {
	*describe.Description
	Plugin, Program string // SHA-256
}

// DescribeError means that the job could not describe itself.
type DescribeError struct{ Err error }

func (e *DescribeError) Error() string { return e.Err.Error() }

func (e *DescribeError) Unwrap() error { return e.Err }

// Known is what the caller knows about a job's files.
type Known struct {
	// Final says that the plugin's file has no program at its end, and that its bytes will never change.
	Final bool
	// PluginSum is like plugins.VerifiedSum. It is not needed if Final is set.
	PluginSum func(path string) (string, error)
	// ProgramSum returns the SHA-256 of the program. It runs while the job is described.
	ProgramSum func() (string, error)
}

// Submit sends the plugin and the program that config names, and calls submit. If the job resumes one that was submitted at another time, it
// is described again with that time, and submit is called once more.
func Submit(ctx context.Context, cluster Cluster, config describe.Config, known Known, submit func(Job) error) (err error) {
	if !known.Final {
		if config.Verified, err = plugins.FileVersion(config.Path); err != nil { // send verifies it before the job is described
			return err
		}
		submit = ifUnchanged(config.Path, config.Verified, submit)
	}
	job, err := send(ctx, cluster, config, known)
	if err != nil {
		return err
	}
	err = submit(job)
	if _, gone := errors.AsType[*api.NotFound](err); gone { // masters that are short of space keep an upload only briefly
		if job, err = send(ctx, cluster, config, known); err != nil {
			return err
		}
		err = submit(job)
	}
	if resume, ok := errors.AsType[*plan.ResumeError](err); ok {
		config.Submitted = resume.Submitted
		if job.Description, err = describe.Job(ctx, config); err != nil {
			return &DescribeError{err}
		}
		return submit(job)
	}
	return err
}

// ifUnchanged returns a submit that fails if the plugin's file has another version. So the plugin that is described is the one that is sent.
func ifUnchanged(path, version string, submit func(Job) error) func(Job) error {
	return func(job Job) error {
		if now, err := plugins.FileVersion(path); err != nil || now != version {
			return fmt.Errorf("%s changed while it was being read: try again when it is complete", path)
		}
		return submit(job)
	}
}

// send uploads the files while the job is described. If describing fails, the cluster removes them after a while.
func send(ctx context.Context, cluster Cluster, config describe.Config, known Known) (job Job, err error) {
	if !known.Final {
		if job.Plugin, err = known.PluginSum(config.Path); err != nil {
			return Job{}, err
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var sending errgroup.Group
	sending.Go(func() (err error) {
		if job.Program, err = known.ProgramSum(); err != nil {
			return err
		}
		return cluster.PutPlugin(ctx, config.Executable, job.Program)
	})
	sending.Go(func() (err error) {
		if !known.Final {
			return sendCopy(ctx, cluster, config.Path, job.Plugin)
		}
		if job.Plugin, _, err = plugins.Sum(config.Path); err != nil {
			return err
		}
		return cluster.GivePlugin(ctx, config.Path, job.Plugin)
	})
	described, err := describe.Job(ctx, config)
	if err != nil {
		cancel()
		_ = sending.Wait() //nolint:errcheck // the job's own error matters
		return Job{}, &DescribeError{err}
	}
	err = sending.Wait() // before job is read
	job.Description = described
	return job, err
}

// sendCopy gives the cluster a copy of the plugin in a file, unless the cluster has it.
func sendCopy(ctx context.Context, cluster Cluster, file, sha256 string) (err error) {
	if has, err := cluster.HasPlugin(ctx, sha256); has || err != nil {
		return err
	}
	packed, err := plugins.OpenPacked(file)
	if err != nil {
		return err
	}
	defer packed.Close()
	dir, err := os.MkdirTemp("", "fletch-job-")
	if err != nil {
		return fmt.Errorf("%w: set TMPDIR to a writable directory", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	path := filepath.Join(dir, "job.so")
	if err := packed.Plugin(path); err != nil {
		return fmt.Errorf("unpack %s: %w", file, err)
	}
	return cluster.GivePlugin(ctx, path, sha256)
}
