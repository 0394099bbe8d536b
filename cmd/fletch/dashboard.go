package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/config"
	"fletch/cmd/fletch/internal/gateway"
)

func dashboardCommand() *cli.Command {
	var listen string
	return clientCommand(&cli.Command{
		Name: "dashboard", Usage: "show the cluster and its jobs in a browser",
		Description: `The command prints an address and serves the page there until Ctrl-C. The address contains a key
that is required to open the page. The page has your permissions. The masters serve the same page at
https://HOST:PORT, for browsers that trust their certificates.`,
	}, func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
		if _, err := cluster.Status(ctx); err != nil { // fail here, not in the browser
			return err
		}
		g, err := gateway.New(cmp.Or(listen, "127.0.0.1:0"), cluster)
		if err != nil {
			return err
		}
		fmt.Fprintln(c.App.Writer, dashboardURL(g.Address(), g.Key))
		fmt.Fprintln(c.App.ErrWriter, "open this address in a browser; Ctrl-C ends the page")
		return g.Run(ctx)
	}, config.Section{Settings: []config.Setting{
		{Name: "listen", Usage: "serve on `HOST:PORT` of this machine (default: a free port of 127.0.0.1)", Value: config.Address(&listen), FlagOnly: true},
	}})
}

// dashboardURL returns the URL that opens the dashboard. The browser does not send what follows the #.
func dashboardURL(hostPort, key string) string {
	if key == "" {
		return "http://" + hostPort + "/"
	}
	return "http://" + hostPort + "/#key=" + url.QueryEscape(key)
}

// dashboardKeyTTL is how long the key in the URL that cluster up prints is valid.
const dashboardKeyTTL = 7 * 24 * time.Hour

// localDashboardURL returns the dashboard's URL for a cluster on this machine.
func localDashboardURL(masters []string) (address string, err error) {
	cluster, err := client.New(client.Config{Masters: masters})
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	return dashboardURL(masters[0], cluster.PageKey(userName(), time.Now().Add(dashboardKeyTTL))), nil
}
