package released

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var add = flag.Bool("add", false, "record new commands, flags, keys, metrics and JSON fields")

var (
	commandLine = regexp.MustCompile(`(?m)^  ([a-z]+)  +\S`)
	flagLine    = regexp.MustCompile(`(?m)^  --([a-z-]+)`)
	variable    = regexp.MustCompile(`\[\$([A-Z_]+)\]`)
)

// TestCommands checks what scripts for a release rely on: every command, flag and variable, the exit codes, and the keys of
// configuration files.
func TestCommands(t *testing.T) {
	t.Parallel()
	bin := t.TempDir()
	for name, dir := range map[string]string{"fletch": "../../cmd/fletch", "wordcount": "../../examples/wordcount"} {
		// Unlike go build, go run caches what it links. With these flags, it finds the fletch of the other tests.
		build := exec.Command("go", "run", "-C", dir, "-exec=cp", "-ldflags=-s -w", ".", filepath.Join(bin, name))
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	t.Run("names", func(t *testing.T) {
		recorded(t, "testdata/commands.txt", commands(t, filepath.Join(bin, "fletch")))
	})
	t.Run("codes", func(t *testing.T) { exitCodes(t, bin) })
	t.Run("configuration", func(t *testing.T) { configuration(t, filepath.Join(bin, "fletch")) })
}

// recorded checks that each line of a file is still there. With -add, it then records the new lines.
func recorded(t *testing.T, file string, have []string) {
	t.Helper()
	for _, want := range lines(t, file) {
		if !slices.Contains(have, want) {
			t.Errorf("%q is gone: released scripts use it", want)
		}
	}
	if *add && !t.Failed() {
		writeLines(t, file, have)
	}
}

func writeLines(t *testing.T, file string, lines []string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}

// lines returns the lines of a file.
func lines(t *testing.T, file string) []string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

// exitCodes runs the commands of testdata/codes.txt, one after the other. Those that a cluster answers are in test/cluster.
func exitCodes(t *testing.T, bin string) {
	const file = "testdata/codes.txt"
	dir := t.TempDir()
	var have []string
	for _, line := range lines(t, file) {
		_, command, _ := strings.Cut(line, " ")
		args := strings.Fields(strings.ReplaceAll(command, "DIR", dir))
		cmd := exec.Command(filepath.Join(bin, args[0]), args[1:]...)
		cmd.Env = []string{"HOME=" + dir, "PATH=" + os.Getenv("PATH")}
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState == nil {
			t.Fatal(err)
		}
		have = append(have, fmt.Sprint(cmd.ProcessState.ExitCode(), " ", command))
		if have[len(have)-1] != line {
			t.Logf("%s: %v\n%s", command, err, out)
		}
	}
	recorded(t, file, have)
}

// configuration lets each command that has a section read a file with all released keys. Each command must fail later: its directory
// can't be made, or there is no such job. If one did not fail, it would find nobody: all ports in the files are 0.
func configuration(t *testing.T, program string) {
	for _, file := range []string{"testdata/config.toml", "testdata/config.yaml"} {
		for command, later := range map[string]string{"master": "mkdir /dev/null", "worker": "mkdir /dev/null", "cluster up": "mkdir /dev/null", "submit": "./nothing"} {
			args := append(strings.Fields(command), "--config", file)
			if command == "submit" {
				args = append(args, "./nothing")
			}
			if out, err := exec.Command(program, args...).CombinedOutput(); err == nil || !bytes.Contains(out, []byte(later)) {
				t.Errorf("%s reads %s, and ends with %v\n%s", command, file, err, out)
			}
		}
	}
}

// commands lists a program's commands, and below each its flags with their variables.
func commands(t *testing.T, program string, path ...string) (all []string) {
	t.Helper()
	help, err := exec.Command(program, append(slices.Clone(path), "--help")...).Output()
	if err != nil {
		t.Fatalf("%s --help: %v", strings.Join(path, " "), err)
	}
	all = append(all, strings.Join(append([]string{"fletch"}, path...), " "))
	_, flags, _ := bytes.Cut(help, []byte("\nFlags:\n"))
	for line := range bytes.Lines(flags) {
		if name := flagLine.FindSubmatch(line); name != nil {
			text := fmt.Sprintf("%s --%s", all[0], name[1])
			if v := variable.FindSubmatch(line); v != nil {
				text += " $" + string(v[1])
			}
			all = append(all, text)
		}
	}
	if _, list, ok := bytes.Cut(help, []byte("\nCommands:\n")); ok {
		list, _, _ = bytes.Cut(list, []byte("\n\n"))
		for _, name := range commandLine.FindAllSubmatch(append(list, '\n'), -1) {
			if string(name[1]) != "help" {
				all = append(all, commands(t, program, append(slices.Clone(path), string(name[1]))...)...)
			}
		}
	}
	return all
}
