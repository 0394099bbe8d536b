package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"fletch"
	"fletch/cmd/fletch/config"
)

const packaging = "../../packaging/"

// start runs the command line of a packaged unit with another configuration file, until the daemon would start.
func start(t *testing.T, daemon string, settings config.Section, file string) {
	t.Helper()
	unit, err := os.ReadFile(packaging + "fletch-" + daemon + ".service")
	if err != nil {
		t.Fatal(err)
	}
	_, line, _ := strings.Cut(string(unit), "\nExecStart=/usr/bin/")
	line, _, _ = strings.Cut(line, "\n")
	words := strings.Fields(line)
	if at := slices.Index(words, "/etc/fletch/config.toml"); len(words) < 4 || words[1] != daemon || at < 0 {
		t.Fatalf("the unit starts %q", line)
	} else {
		words[at] = file
	}
	started := false
	a := app(io.Discard, io.Discard)
	a.Commands = []*cli.Command{command(&cli.Command{Name: daemon}, func(*cli.Context) error { started = true; return nil }, settings)}
	if err := a.Run(words); err != nil || !started {
		t.Fatalf("%s: started %t: %v", line, started, err)
	}
}

// commented finds a setting that the packaged configuration shows but does not set.
var commented = regexp.MustCompile(`(?m)^#([a-z-]+) = (.+)$`)

// TestPackagedUnits checks that the units start, with the configuration as it is installed, and with all that it shows.
func TestPackagedUnits(t *testing.T) {
	text, err := os.ReadFile(packaging + "config.toml")
	if err != nil {
		t.Fatal(err)
	}
	all := filepath.Join(t.TempDir(), "all.toml")
	if err := os.WriteFile(all, commented.ReplaceAll(text, []byte("$1 = $2")), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{packaging + "config.toml", all} {
		var m masterSettings
		var w workerSettings
		start(t, "master", m.section(), file)
		start(t, "worker", w.section(), file)
		if m.dir != "/var/lib/fletch/master" || w.dir != "/var/lib/fletch/worker" || m.log.format != "json" || w.log.format != "json" {
			t.Errorf("%s: %+v %+v", file, m, w)
		}
		if set := file == all; set != (m.election == 500*time.Millisecond) || set != (w.slots > 0) || set != (len(m.peers) == 3) {
			t.Errorf("%s: %+v %+v", file, m, w)
		}
	}
}

// TestGuide checks that the daemons start with the settings in the guide.
func TestGuide(t *testing.T) {
	page, err := os.ReadFile("../../docs/guide/deploy.md")
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(page), "\n```toml\n")
	block, _, _ = strings.Cut(block, "```")
	file := filepath.Join(t.TempDir(), "config.toml")
	if err := os.WriteFile(file, []byte(block), 0o600); err != nil {
		t.Fatal(err)
	}
	var m masterSettings
	var w workerSettings
	start(t, "master", m.section(), file)
	start(t, "worker", w.section(), file)
	if len(m.peers) != 3 || len(w.masters) != 3 || m.secret == "" || w.secret != m.secret {
		t.Errorf("%+v %+v", m, w)
	}
}

// TestPackagedConfiguration checks that the packaged configuration has each setting of its sections, with the default that the help gives. If
// that is described in words, the lines above the setting repeat them.
func TestPackagedConfiguration(t *testing.T) {
	text, err := os.ReadFile(packaging + "config.toml")
	if err != nil {
		t.Fatal(err)
	}
	inHelp := regexp.MustCompile(`\(default: (.*)\)`)
	for _, s := range []config.Section{new(masterSettings).section(), new(workerSettings).section(), new(clientSettings).section()} {
		_, part, _ := strings.Cut(string(text), "\n["+s.Name+"]\n")
		part, _, _ = strings.Cut(part, "\n[")
		for _, set := range s.Settings {
			line := regexp.MustCompile(`(?m)((?:^# .*\n)*)^(#?)` + set.Name + ` = (.+)$`).FindStringSubmatch(part)
			if line == nil {
				t.Errorf("%s.%s is not there", s.Name, set.Name)
				continue
			}
			above, value := line[1], strings.Trim(line[3], `"[]`)
			want := inHelp.FindStringSubmatch(set.Usage)
			switch {
			case line[2] == "": // it is set
			case want != nil && value != want[1] && !strings.Contains(above, want[0]):
				t.Errorf("%s.%s = %s, but the default is %s", s.Name, set.Name, value, want[1])
			case want == nil && set.Name == "insecure" && value != "false":
				t.Errorf("%s.%s is %s by default", s.Name, set.Name, value)
			}
		}
	}
}

// TestChartVersion checks that the Helm chart asks for the image of this version.
func TestChartVersion(t *testing.T) {
	chart, err := os.ReadFile(packaging + "helm/Chart.yaml")
	if want := "\nversion: " + fletch.Version + "\nappVersion: " + fletch.Version + "\n"; err != nil || !strings.Contains(string(chart), want) {
		t.Errorf("Chart.yaml lacks %q: %v", want, err)
	}
}

// TestPodAddress checks the form in which the Helm chart passes a worker's address.
func TestPodAddress(t *testing.T) {
	for text, want := range map[string]string{"[10.0.0.1]:7401": "10.0.0.1:7401", "[fd00::1]:7401": "[fd00::1]:7401", ":7401": ":7401"} {
		var got string
		if err := config.Address(&got).Set(text); err != nil || got != want {
			t.Errorf("%s became %s: %v", text, got, err)
		}
	}
}
