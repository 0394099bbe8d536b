// Package upload submits a built job: it asks the plugin for the job's graph, sends the plugin and its program to a cluster, and adds the jobs
// that the command needs. The command line and package client share it.
package upload

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"fletch/internal/cluster/plugins"
	"fletch/internal/cluster/submit/describe"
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

// send uploads the files while the job is described. If describing fails, the cluster removes them after a while.
func (c *Command) send(ctx context.Context) (job Job, err error) {
	cluster, config, known := c.Cluster, c.Config, c.Known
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
		return cluster.PutPlugin(ctx, c.Program, job.Program)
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
