package manual

import (
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"fletch/test/harness"
)

// TestDockerfile builds and runs the guide's image, for a job with its own copy of Fletch and for one with a shared
// copy.
func TestDockerfile(t *testing.T) {
	t.Parallel()
	blocks := codeBlocks(t, "docs/guide/share.md")
	dockerfile := blocks[slices.IndexFunc(blocks, func(block []string) bool { return block[1] == "dockerfile" })][2]
	share := slices.IndexFunc(blocks, func(block []string) bool { return strings.HasPrefix(block[2], "fletch init ") })
	r := newReader(t)
	r.run("fletch init alone\nmkdir shared && cd shared && git init --quiet\n" + blocks[share][2])

	for dir, arguments := range map[string]map[string]string{"alone": {}, "shared": {"JOB": "jobs/clicks"}} {
		b := newImageBuild(t, filepath.Join(r.home, dir), arguments)
		harness.Must(t, b.follow(dockerfile))
		if b.downloadSawCode {
			t.Errorf("%s: each change of the code would download the modules again", dir)
		}
		output := filepath.Join(t.TempDir(), "out")
		input := filepath.Join(b.context, arguments["JOB"], "data")
		program, err := elf.Open(b.path(b.entrypoint[0]))
		harness.Must(t, err)
		if program.Section(".interp") != nil {
			t.Errorf("%s: the program needs a C library, which the image lacks", dir)
		}
		harness.Must(t, program.Close())
		harness.Must(t, b.start("--input", input, "--output", output))
		text := string(harness.Parts(t, output)["part-00000.csv"])
		if !strings.Contains(text, "\n/authors,5,1,907ms\n") {
			t.Errorf("%s: the container wrote\n%s", dir, text)
		}
	}

	const usual = "FROM golang:1.27\nWORKDIR /src\nCOPY go.mod go.sum ./\nRUN go mod download\n"
	err := newImageBuild(t, filepath.Join(r.home, "alone"), nil).follow(usual)
	if err == nil || !strings.Contains(err.Error(), "third_party/fletch/go.mod") {
		t.Errorf("the usual Dockerfile ends with %v, but the guide says that it fails", err)
	}
}

// imageBuild stands in for Docker. Each stage is an empty directory, and its commands are this machine's. It refuses
// instructions that it does not know.
type imageBuild struct {
	t         *testing.T
	context   string
	arguments map[string]string // of --build-arg
	stages    map[string]string // their roots, by name

	root, workDir string            // of the current stage
	variables     map[string]string // those that it has declared
	entrypoint    []string

	downloadSawCode bool // Go files were copied before go mod download
	hasCode         bool
}

func newImageBuild(t *testing.T, context string, arguments map[string]string) *imageBuild {
	return &imageBuild{t: t, context: context, arguments: arguments, stages: map[string]string{}}
}

func (b *imageBuild) follow(dockerfile string) error {
	for line := range strings.Lines(dockerfile) {
		words := strings.Fields(os.Expand(line, func(name string) string { return b.variables[name] }))
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		if err := b.step(words[0], words[1:]); err != nil {
			return fmt.Errorf("%s%w", line, err)
		}
	}
	return nil
}

func (b *imageBuild) step(instruction string, args []string) error {
	switch instruction {
	case "FROM":
		b.root, b.variables = b.t.TempDir(), map[string]string{}
		b.workDir, b.stages[args[len(args)-1]] = b.root, b.root
		return nil
	case "ARG":
		name, value, _ := strings.Cut(args[0], "=")
		if given, ok := b.arguments[name]; ok {
			value = given
		}
		b.variables[name] = value
		return nil
	case "WORKDIR":
		b.workDir = b.path(args[0])
		return os.MkdirAll(b.workDir, 0o755)
	case "COPY":
		return b.copy(args)
	case "RUN":
		return b.run(args)
	case "ENTRYPOINT":
		return json.Unmarshal([]byte(strings.Join(args, " ")), &b.entrypoint)
	}
	return errors.New("the test does not know this instruction")
}

// path returns where a file of the current stage is on this machine.
func (b *imageBuild) path(name string) string {
	if filepath.IsAbs(name) {
		return filepath.Join(b.root, name)
	}
	return filepath.Join(b.workDir, name)
}

func (b *imageBuild) copy(args []string) error {
	from := b.context
	if stage, ok := strings.CutPrefix(args[0], "--from="); ok {
		from, args = b.stages[stage], args[1:]
	}
	sources, target := args[:len(args)-1], args[len(args)-1]
	for _, name := range sources {
		source := filepath.Join(from, name)
		err := filepath.WalkDir(source, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			below := strings.TrimPrefix(path, source)
			if below == "" && strings.HasSuffix(target, "/") {
				below = d.Name()
			}
			b.hasCode = b.hasCode || filepath.Ext(path) == ".go"
			return link(path, filepath.Join(b.path(target), below))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// link is a quick way to copy a file, over any that is there.
func link(from, to string) error {
	if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), os.RemoveAll(to)); err != nil {
		return err
	}
	return os.Link(from, to)
}

var absolutePath = regexp.MustCompile(`(^|[ =])/`)

func (b *imageBuild) run(args []string) error {
	if strings.HasPrefix(args[0], "--mount=type=cache,") {
		args = args[1:] // this machine's caches stand in for it
	}
	script := strings.Join(args, " ")
	b.downloadSawCode = b.downloadSawCode || b.hasCode && strings.Contains(script, "mod download")
	return b.execute(os.Environ(), "sh", "-c", absolutePath.ReplaceAllString(script, "${1}"+b.root+"/"))
}

// start runs the image's program without PATH and HOME, so that it can't use this machine's Go.
func (b *imageBuild) start(args ...string) error {
	environment := []string{"TMPDIR=" + b.t.TempDir()}
	return b.execute(environment, b.path(b.entrypoint[0]), slices.Concat(b.entrypoint[1:], args)...)
}

func (b *imageBuild) execute(environment []string, program string, args ...string) error {
	cmd := exec.CommandContext(b.t.Context(), program, args...)
	cmd.Dir, cmd.Env = b.workDir, environment
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return nil
}
