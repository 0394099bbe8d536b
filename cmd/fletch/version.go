package main

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/urfave/cli/v2"

	"fletch"
	"fletch/internal/cluster/plugins"
)

// version identifies a build.
type version struct {
	Version  string `json:"version"`            // of Fletch
	Revision string `json:"revision,omitempty"` // of the source; ends in "+" if the source was modified
	Go       string `json:"go"`
	Platform string `json:"platform"`
	Build    string `json:"build"` // programs with the same build ID can open the same plugins; fletch node list shows those of workers
}

func versionCommand() *cli.Command {
	return withHelp(&cli.Command{
		Name:      "version",
		Usage:     "print the version",
		ArgsUsage: "[flags]",
		Flags:     []cli.Flag{&cli.BoolFlag{Name: "json", Usage: "print the version as JSON", DisableDefaultText: true}},
		Action: func(c *cli.Context) error {
			if err := arguments(c, 0); err != nil {
				return err
			}
			v := thisVersion()
			if c.Bool("json") {
				v.Build = plugins.BuildID() // only here, because it takes time
				return printJSON(c.App.Writer, v)
			}
			_, err := fmt.Fprintln(c.App.Writer, v)
			return err
		},
	})
}

func thisVersion() version {
	v := version{Version: fletch.Version, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return v
	}
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			v.Revision = s.Value[:min(len(s.Value), 12)] + v.Revision
		case s.Key == "vcs.modified" && s.Value == "true":
			v.Revision += "+"
		}
	}
	return v
}

func (v version) String() string {
	text := "fletch " + v.Version
	if commit, modified := strings.CutSuffix(v.Revision, "+"); commit != "" {
		text += " (" + commit[:min(len(commit), 7)]
		if modified {
			text += "+"
		}
		text += ")"
	}
	return text + ", " + v.Go + ", " + v.Platform
}
