package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"fletch/api"
	"fletch/client/upload"
	"fletch/internal/mask"
	"fletch/plugins"
	"fletch/plugins/describe"
	"fletch/report"
)

// Run submits the job in a file that fletch build has made, and waits for its end. It fills in the Graph, Plugin, Program and Protocol of s,
// and its ID if that is empty. The error is nil only if the job has succeeded.
//
// If ctx ends first, the job continues. The returned Job has its ID, for Watch or Cancel, whenever it may have been submitted.
func (c *Client) Run(ctx context.Context, file string, s Submission) (Job, error) {
	id, warnings, err := c.submitFile(ctx, file, s)
	var j Job
	if err == nil {
		j, err = c.Watch(ctx, id, nil)
	}
	j.ID, j.Warnings = id, append(warnings, j.Warnings...)
	if err == nil && j.State != report.Succeeded {
		err = fmt.Errorf("job %s has %s: %s", id, map[bool]string{true: "failed", false: "been cancelled"}[j.State == report.Failed], j.Error)
	}
	return j, err
}

func (c *Client) submitFile(ctx context.Context, file string, s Submission) (id string, warnings []string, err error) {
	env, err := s.environment()
	if err != nil {
		return "", nil, err
	}
	dir, err := os.MkdirTemp("", "fletch-job-")
	if err != nil {
		return "", nil, fmt.Errorf("%w: set TMPDIR to a writable directory", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	config := describe.Config{Executable: filepath.Join(dir, "program"), Path: filepath.Join(dir, "job.so"), Args: s.Args}
	program, err := unpack(file, &config)
	if err != nil {
		return "", nil, err
	}
	secrets := api.Strings(env.GetSecrets())
	config.Env, config.Mask = append(api.Strings(env.GetVariables()), secrets...), mask.New(secrets)
	known := upload.Known{Final: true, ProgramSum: func() (string, error) { return program, nil }}
	err = upload.Submit(ctx, c, config, known, func(job upload.Job) (err error) {
		id = cmp.Or(s.ID, report.NewID(job.Graph.Job))
		s.ID, s.Graph, s.Plugin, s.Program, s.Protocol = id, job.Graph, job.Plugin, job.Program, job.Protocol
		warnings, err = c.Submit(ctx, s)
		return err
	})
	return id, warnings, err
}

// unpack writes the plugin in a file, and the program that opens it, to the paths of a configuration. It returns the program's SHA-256.
func unpack(file string, to *describe.Config) (program string, err error) {
	packed, err := plugins.OpenPacked(file)
	if err != nil {
		return "", err
	}
	defer packed.Close()
	if !packed.HasProgram() {
		return "", fmt.Errorf("%s does not have the program that opens it: make it with fletch build", file)
	}
	if err := errors.Join(packed.Plugin(to.Path), packed.Program(to.Executable)); err != nil {
		return "", fmt.Errorf("unpack %s: %w", file, err)
	}
	return packed.ProgramSum(), nil
}
