package main

import (
	"context"
	"errors"
	"os"
	"os/user"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/cluster"
	"fletch/cmd/fletch/internal/config"
)

// clientSettings say which cluster a command talks to.
type clientSettings struct {
	masters []string
	secret  string
	timeout time.Duration
}

func (s *clientSettings) section() config.Section {
	return config.Section{Name: "client", Settings: []config.Setting{
		{Name: "master", Usage: "connect to the masters at `ADDRESSES`: host:port,... (default: those of the local cluster in the default directory)", Value: config.Addresses(&s.masters)},
		secretSetting(&s.secret),
		{Name: "timeout", Usage: "look for the leading master for up to `DURATION` (default: 10s)", Value: config.Duration(&s.timeout, time.Millisecond)},
	}}
}

// errNoCluster means that no cluster was named and none is running on this machine.
var errNoCluster = errors.New("no cluster is named and none is running in the default directory: name its masters with --master host:port,... or FLETCH_MASTER, " +
	"or start one: fletch cluster up")

// connect returns a client of the cluster in the settings, or else of the one that runs in the default directory.
func (s *clientSettings) connect() (*client.Client, error) {
	masters := s.masters
	if len(masters) == 0 {
		dir, err := cluster.DefaultDir()
		if err == nil {
			masters, err = cluster.Running(dir)
		}
		if err != nil {
			return nil, err
		}
	}
	if len(masters) == 0 {
		return nil, errNoCluster
	}
	if _, err := os.Stat(s.secret); err != nil && conventionalName.MatchString(s.secret) {
		return nil, usagef("--secret names the file with the cluster's secret or your token, and there is no file %s: to give a job a secret, write --secret-env %[1]s", s.secret)
	}
	return client.New(client.Config{Masters: masters, Secret: s.secret, Timeout: s.timeout})
}

// withClient calls do with a client of the cluster, and with a context that Ctrl-C ends.
func (s *clientSettings) withClient(c *cli.Context, do func(context.Context, *client.Client) error) (err error) {
	cluster, err := s.connect()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	ctx, stop := interruptible(c)
	defer stop()
	return do(ctx, cluster)
}

// clientCommand returns a command that talks to a cluster. Ctrl-C stops it. A flag in from replaces the
// client's flag of the same name.
func clientCommand(c *cli.Command, do func(ctx context.Context, c *cli.Context, cluster *client.Client) error, from ...config.Section) *cli.Command {
	var s clientSettings
	if c.ArgsUsage == "ID" {
		c.BashComplete = completeJobs
	}
	return command(c, func(c *cli.Context) error {
		return s.withClient(c, func(ctx context.Context, cluster *client.Client) error { return do(ctx, c, cluster) })
	}, append(from, s.section().WithoutFlagsOf(from))...)
}

// userName returns the name of the user for the cluster's audit log.
func userName() string {
	u, err := user.Current()
	if err != nil {
		return "unknown"
	}
	return u.Username
}

// resultCommand is a clientCommand with a result, which it prints with show, or as JSON.
func resultCommand[T any](
	c *cli.Command,
	get func(context.Context, *cli.Context, *client.Client) (T, error),
	show func(*cli.Context, T) error,
	from ...config.Section,
) *cli.Command {
	var out output
	return clientCommand(c, func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
		result, err := get(ctx, c, cluster)
		if err != nil {
			return err
		}
		return printResult(c, out, result, show)
	}, append(from, out.section())...)
}
