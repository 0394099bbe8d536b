package main

import (
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/config"
	"fletch/internal/trust"
)

// secretSetting is the same for daemons and commands.
func secretSetting(path *string) config.Setting {
	return config.Setting{Name: "secret", Usage: "belong to the cluster whose secret is in `FILE` (default: the user's own)", Value: config.Text(path)}
}

// partyOf returns who a master or worker is that listens on an address.
func partyOf(log *slog.Logger, role trust.Role, name, secret, listen string, insecure bool) (*trust.Credentials, error) {
	creds, err := trust.ForDaemon(role, name, secret, reachable(listen), insecure, func(err error) {
		log.Warn("can't read the cluster's secret any more, so the last one still counts", "error", err)
	})
	if insecure && err == nil {
		log.Warn("everybody who reaches this process can use it: to close the cluster, give all its processes a secret, then remove insecure")
	}
	return creds, err
}

// reachable tells whether other machines may reach a process that listens on an address.
func reachable(listen string) bool {
	host, _, err := net.SplitHostPort(listen)
	ip := net.ParseIP(host)
	return err == nil && host != "localhost" && (ip == nil || !ip.IsLoopback())
}

// secretPlaces returns what has to be hidden from jobs, so that they don't find a secret: a directory for secrets, or else the file. A file may be
// replaced, and then it appears again.
func secretPlaces(path string) (places []string) {
	own, err := trust.OwnPath()
	if err == nil {
		places = append(places, filepath.Dir(own))
	}
	if path == "" {
		return places
	}
	if path, err = filepath.Abs(path); err != nil {
		return places
	}
	target, _ := filepath.EvalSymlinks(path) //nolint:errcheck // reading the secret reports it
	for _, file := range []string{path, target} {
		if dir := filepath.Dir(file); filepath.Base(dir) == "fletch" {
			places = append(places, dir)
		}
	}
	return append(places, path)
}

func secretCommand() *cli.Command {
	return group("secret", "make and change the secret of a cluster", secretCreateCommand(), secretRotateCommand(), secretAuthorityCommand())
}

func secretCreateCommand() *cli.Command {
	return command(&cli.Command{
		Name: "create", Usage: "make the secret of a new cluster", ArgsUsage: "FILE",
		Description: `Copy FILE to all machines of the cluster, where only the user of its masters and workers may read
it, and name it with --secret. Whoever has it controls the cluster: give people tokens instead
(fletch token create). fletch cluster up makes a secret by itself.`,
	}, func(c *cli.Context) error {
		path := c.Args().First()
		secret, err := trust.New()
		if err == nil {
			err = trust.Create(path, secret)
		}
		if errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("%s exists: choose another file, or change its key with fletch secret rotate %[1]s", path)
		}
		if err == nil {
			_, err = fmt.Fprintf(c.App.ErrWriter, "made %s\n", path)
		}
		return err
	})
}

func secretRotateCommand() *cli.Command {
	return command(&cli.Command{
		Name: "rotate", Usage: "replace the secret's key, in three steps", ArgsUsage: "FILE",
		Description: `Each call makes one step. After it, copy FILE to all machines of the cluster, whose processes notice
the change within two seconds, and call rotate again. The cluster goes on working meanwhile. After the
third step, commands refuse tokens from before the second, and jobs fail that run since before the first
one: in between, make new tokens with FILE as --secret, revoke the old ones, and wait for the jobs.`,
	}, func(c *cli.Context) error {
		path := c.Args().First()
		secret, err := trust.Read(path)
		if err != nil {
			return err
		}
		after, done, err := secret.Rotated()
		if err == nil {
			err = trust.Replace(path, after)
		}
		if err == nil {
			_, err = fmt.Fprintf(c.App.ErrWriter, "%s: copy %s to all machines of the cluster\n", done, path)
		}
		return err
	})
}

func secretAuthorityCommand() *cli.Command {
	return command(&cli.Command{
		Name: "authority", Usage: "print the certificate by which others know the cluster", ArgsUsage: "FILE",
		Description: `Programs such as Prometheus need it to read https://HOST:PORT/metrics with a token. It is not secret.
The first line has the name that the servers' certificates have.`,
	}, func(c *cli.Context) error {
		secret, err := trust.Read(c.Args().First())
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(c.App.Writer, "# server name: %s\n%s", secret.ServerName(), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secret.Authority().Raw}))
		return err
	})
}
