package main

import (
	"context"
	"encoding/base64"
	"fmt"
	"log/slog"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/internal/base/auth/trust"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/sys/kube"
)

func secretWorkerCommand() *cli.Command {
	return command(&cli.Command{
		Name: "worker", Usage: "print a credential that can only act as a worker", ArgsUsage: "FILE",
		Description: `FILE is the cluster's secret. Write the output to a file that only the workers' user may read, and
name that with their --secret. All workers share the credential. It is valid until the secret's key
is rotated. With an external CA, append each worker's certificate and private key.`,
		Flags: []cli.Flag{&cli.StringFlag{Name: "kubernetes-secret", Usage: "in a pod: write it to the existing Secret `NAME` instead, and keep running to follow changes of FILE"}},
	}, func(c *cli.Context) error {
		if name := c.String("kubernetes-secret"); name != "" {
			return syncKubernetesSecret(c, c.Args().First(), name)
		}
		text, err := workerCredential(c.Args().First())
		if err == nil {
			_, err = fmt.Fprint(c.App.Writer, text)
		}
		return err
	})
}

// workerCredential returns the worker credential of the secret in a file.
func workerCredential(path string) (string, error) {
	secret, err := trust.Read(path)
	if err == nil {
		secret, err = secret.ForWorkers()
	}
	if err != nil {
		return "", err
	}
	return string(secret.Encode()), nil
}

func syncKubernetesSecret(c *cli.Context, path, name string) error {
	server, err := kube.New(kube.Config{})
	if err != nil {
		return err
	}
	defer server.Close()
	log := new(logSettings).logger(c.App.ErrWriter)
	return serve(c, log, func(ctx context.Context) error {
		return syncCredential(ctx, log, path, func(text string) error {
			return server.Patch(ctx, "secrets", name, fmt.Sprintf(`{"data":{"secret":%q}}`, base64.StdEncoding.EncodeToString([]byte(text))))
		})
	}, nil)
}

// syncCredential writes the worker credential when it changes, and once a minute in case its copy was replaced. Only a failure of the first
// write ends it, so that the pod's status shows a wrong setup, but not each outage of the API.
func syncCredential(ctx context.Context, log *slog.Logger, path string, write func(string) error) error {
	var written string
	var writtenAt time.Time
	for pause := time.Duration(0); backoff.Sleep(ctx, pause) == nil; pause = 5 * time.Second {
		text, err := workerCredential(path)
		if err == nil && (text != written || time.Since(writtenAt) >= time.Minute) {
			err, writtenAt = write(text), time.Now()
		}
		switch {
		case err != nil && written == "":
			return err
		case err != nil:
			log.Warn("can't update the worker credential, trying again", "error", err)
		case text != written:
			log.Info("updated the worker credential")
			written = text
		}
	}
	return nil
}
