// Package upload turns a built job into what a submission needs: it asks the plugin for the job's graph, and sends the plugin and its program to
// a cluster. The command line and package client share it.
//
// This package is not an API.
package upload

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"fletch/api"
	"fletch/internal/plan"
	"fletch/plugins"
	"fletch/plugins/describe"
)

// Cluster takes files: see client.Client.
type Cluster interface {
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

// Submit sends the plugin and the program that config names, and calls submit. final says that the plugin's bytes will never change. If the job
// resumes one that was submitted at another time, it is described again with that time, and submit is called once more.
func Submit(ctx context.Context, cluster Cluster, config describe.Config, final bool, submit func(Job) error) (err error) {
	if !final { // Describe checks it, so that the described plugin is the one that is sent
		if config.SHA256, _, err = plugins.Sum(config.Path); err != nil {
			return err
		}
	}
	job, err := send(ctx, cluster, config)
	if err != nil {
		return err
	}
	err = submit(job)
	if _, gone := errors.AsType[*api.NotFound](err); gone { // masters that are short of space keep an upload only briefly
		if job, err = send(ctx, cluster, config); err != nil {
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

// send uploads the files while the job is described. If describing fails, the cluster removes them after a while.
func send(ctx context.Context, cluster Cluster, config describe.Config) (job Job, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var sending errgroup.Group
	sending.Go(func() (err error) {
		if job.Program, _, err = plugins.Sum(config.Executable); err != nil {
			return err
		}
		return cluster.PutPlugin(ctx, config.Executable, job.Program)
	})
	sending.Go(func() (err error) {
		if job.Plugin = config.SHA256; job.Plugin != "" {
			return cluster.PutPlugin(ctx, config.Path, job.Plugin)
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
