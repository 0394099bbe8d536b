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

	"fletch/cmd/fletch/internal/config"
	"fletch/internal/base/auth/trust"
)

// secretSetting is the same for daemons and commands.
func secretSetting(path *string) config.Setting {
	return config.Setting{Name: "secret", Usage: "read the cluster's secret from `FILE`; a worker may use a worker credential instead, and a client a token (default: fletch/secret in $XDG_STATE_HOME)", Value: config.Text(path)}
}

// daemonCredentials returns the credentials of a master or worker that listens on the given address.
func daemonCredentials(log *slog.Logger, role trust.Role, name, secret, listen string, insecure bool) (*trust.Credentials, error) {
	creds, err := trust.ForDaemon(role, name, secret, reachable(listen), insecure, func(err error) {
		log.Warn("can't read the cluster's secret any more, so the last one still counts", "error", err)
	})
	if insecure && err == nil {
		log.Warn("everybody who reaches this process can use it: to close the cluster, give all its processes a secret, then remove insecure")
	}
	return creds, err
}

// reachable reports whether other machines may reach a process that listens on an address.
func reachable(listen string) bool {
	host, _, err := net.SplitHostPort(listen)
	ip := net.ParseIP(host)
	return err == nil && host != "localhost" && (ip == nil || !ip.IsLoopback())
}

// secretPaths returns the paths to hide so that jobs can't read a secret. It includes the secret's directory if that is named fletch,
// because a hidden file becomes visible again when it is replaced.
func secretPaths(path string) (paths []string) {
	userSecret, err := trust.OwnPath()
	if err == nil {
		paths = append(paths, filepath.Dir(userSecret))
	}
	if path == "" {
		return paths
	}
	if path, err = filepath.Abs(path); err != nil {
		return paths
	}
	target, _ := filepath.EvalSymlinks(path) //nolint:errcheck // reading the secret reports it
	for _, file := range []string{path, target} {
		if dir := filepath.Dir(file); filepath.Base(dir) == "fletch" {
			paths = append(paths, dir)
		}
	}
	return append(paths, path)
}

func secretCommand() *cli.Command {
	return group("secret", "make and change the secret of a cluster", secretCreateCommand(), secretWorkerCommand(), secretRotateCommand(), secretAuthorityCommand())
}

func secretCreateCommand() *cli.Command {
	return command(&cli.Command{
		Name: "create", Usage: "make the secret of a new cluster", ArgsUsage: "FILE",
		Description: `Copy FILE to the masters' machines, where only their user may read it, and name it with --secret.
Whoever has it controls the cluster: give workers a credential instead (fletch secret worker), and
people tokens (fletch token create). fletch cluster up makes a secret by itself.`,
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
		Description: `Each call performs one step. After each, copy FILE to all machines that have it, and give the other
workers a new credential (fletch secret worker). The processes reload their files within two
seconds. The cluster keeps working throughout. After the third step, commands reject tokens created
before the second. So before the third step, create new tokens with FILE as --secret. After it,
revoke all other tokens.`,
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
			_, err = fmt.Fprintf(c.App.ErrWriter, "%s: copy %s to all machines that have it, and replace the worker credential (fletch secret worker)\n", done, path)
		}
		return err
	})
}

func secretAuthorityCommand() *cli.Command {
	return command(&cli.Command{
		Name: "authority", Usage: "print the cluster's CA certificate", ArgsUsage: "FILE",
		Description: `Programs such as Prometheus need it to read https://HOST:PORT/metrics with a token. It is not secret.
The first line has the server name in the cluster's certificates.`,
	}, func(c *cli.Context) error {
		secret, err := trust.Read(c.Args().First())
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(c.App.Writer, "# server name: %s\n%s", secret.ServerName(), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secret.Authority().Raw}))
		return err
	})
}
