// Package harness runs clusters of real processes for tests. It builds fletch and the jobs' plugins, starts clusters as a user would,
// breaks their processes, compares outputs, and checks that nothing is left.
//
//	var fletch = harness.New(harness.Patient...)
//
//	func TestMain(m *testing.M) { fletch.Main(m, 1) }
//
//	func TestKill(t *testing.T) {
//		c := fletch.Cluster(t, harness.Size{Masters: 3, Workers: 2})
//		id := c.Detach(t, fletch.Plugin(t, "testdata/jobs/slow"), "--output", t.TempDir()+"/out")
//		fletch.Kill(t, c.Leader(t).PID)
//		c.Run(t, 0, "job", "wait", "--quiet", id)
//	}
//
// This package is not an API.
package harness

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"go.uber.org/goleak"

	"fletch/internal/base/auth/trust"
	"fletch/test/gobuild"
)

// Program is the fletch program of a package's tests, with everything that they create.
type Program struct {
	path        string   // of the executable, which only these tests run
	dir         string   // for what the tests share
	environment []string // of the commands, and so of the clusters

	plugins struct {
		sync.Mutex // only one plugin is built at a time, as concurrent builds would slow each other down
		built      map[string]error
	}
	shared struct {
		sync.Mutex
		cluster *Cluster // nil until a test needs it
		err     error
	}
	another struct {
		sync.Once
		program *Program
		err     error
	}
}

// New returns a program with variables for its environment. Main builds it. Its commands look for a leader much longer than by default,
// because an election may be slow on a busy machine. A test that expects no leader passes --timeout.
func New(environment ...string) *Program {
	return &Program{environment: append([]string{"FLETCH_TIMEOUT=" + (Timeout * 2 / 3).String()}, environment...)}
}

// Patient are the variables of a cluster that replaces neither a leader nor a worker because a busy machine has stalled it. A worker that
// a test kills is lost quickly anyway, because its port refuses connections.
var Patient = []string{"FLETCH_ELECTION_TIMEOUT=2s", "FLETCH_LOST_AFTER=" + Timeout.String()}

// Main is the body of a package's TestMain. It builds the program and runs the tests, of which at most parallel run at once. Then it ends
// the shared cluster and checks that nothing is left.
func (p *Program) Main(m *testing.M, parallel int) {
	flag.Parse()
	if err := errors.Join(flag.Set("test.parallel", strconv.Itoa(parallel)), p.build()); err != nil {
		fmt.Fprintln(os.Stderr, errors.Join(err, os.RemoveAll(p.dir)))
		os.Exit(1)
	}
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		if err := errors.Join(p.endShared(), p.nothingLeft(), os.RemoveAll(p.dir)); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
		os.Exit(code)
	}))
}

// Another returns another build of the program. It refuses the program's plugins, because it has another build tag. The first call builds it.
func (p *Program) Another(t *testing.T) *Program {
	t.Helper()
	p.another.Do(func() {
		path := filepath.Join(p.dir, "bin", "another")
		cache, err := gobuild.Cache()
		p.another.program = &Program{path: path, dir: p.dir, environment: append(slices.Clone(p.environment), "XDG_CACHE_HOME="+filepath.Join(cache, "another"))}
		p.another.err = errors.Join(err, BuildFletch(path, "-tags=another"))
	})
	Must(t, p.another.err)
	return p.another.program
}

// own makes the secret of the user whose home the commands have. Clients in the test program use it as well.
func (p *Program) own() error {
	secret, err := trust.New()
	path := p.secretPath()
	if err == nil {
		err = trust.Create(path, secret)
	}
	if err == nil {
		err = os.Setenv("FLETCH_SECRET", path)
	}
	if err == nil {
		Owner, err = trust.ForCommand(path)
	}
	if err == nil {
		err = WriteWorkerCredential(path)
	}
	return err
}

// WriteWorkerCredential writes two files beside a secret: its worker credential to secret.worker, and a configuration that gives it to
// workers to secret.toml.
func WriteWorkerCredential(path string) error {
	secret, err := trust.Read(path)
	if err == nil {
		secret, err = secret.ForWorkers()
	}
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(path+".worker", secret.Encode(), 0o600),
		os.WriteFile(path+".toml", fmt.Appendf(nil, "[worker]\nsecret = %q\n", path+".worker"), 0o600))
}

func (p *Program) secretPath() string {
	return filepath.Join(p.dir, "home", ".local", "state", "fletch", "secret")
}

func (p *Program) build() (err error) {
	if p.dir, err = os.MkdirTemp("", "fletch-test-"); err != nil {
		return err
	}
	for _, dir := range []string{"home", "tmp", "bin", "plugins"} {
		if err := os.Mkdir(filepath.Join(p.dir, dir), 0o700); err != nil {
			return err
		}
	}
	if err := p.own(); err != nil {
		return err
	}
	p.path = filepath.Join(p.dir, "bin", "fletch")
	if err := BuildFletch(p.path); err != nil {
		return err
	}
	caches, err := CacheEnvironment()
	if err != nil {
		return err
	}
	p.environment = append(slices.Concat(p.environment, caches),
		"PATH="+os.Getenv("PATH"), "HOME="+filepath.Join(p.dir, "home"), "TMPDIR="+filepath.Join(p.dir, "tmp"))
	return nil
}

// nothingLeft checks that no process of the program and none of its temporary files are left. It ends the processes that are.
func (p *Program) nothingLeft() error {
	var errs []error
	for _, r := range p.running() {
		errs = append(errs, fmt.Errorf("process %d is left: %s", r.pid, r.command), syscall.Kill(r.pid, syscall.SIGKILL))
	}
	files, err := os.ReadDir(filepath.Join(p.dir, "tmp"))
	for _, f := range files {
		errs = append(errs, fmt.Errorf("temporary file %s is left", f.Name()))
	}
	return errors.Join(append(errs, err)...)
}

// Plugin returns the plugin of a job's package. It is built only if the job or the program has changed.
func (p *Program) Plugin(t *testing.T, pkg string) string {
	t.Helper()
	pkg, err := filepath.Abs(pkg)
	Must(t, err)
	p.plugins.Lock()
	defer p.plugins.Unlock()
	path := filepath.Join(p.dir, "plugins", strings.ReplaceAll(strings.Trim(pkg, "/"), "/", "-")+".so")
	err, built := p.plugins.built[path]
	if !built {
		err = gobuild.Plugin(pkg, path, p.path, func() error { return p.Build(pkg, path) })
		if p.plugins.built == nil {
			p.plugins.built = map[string]error{}
		}
		p.plugins.built[path] = err
	}
	Must(t, err)
	return path
}

// Build builds the plugin of a package, given by its absolute path, into a file. Only the timeout of go test limits it, because compiling
// takes as long as the build cache and the machine's load make it.
func (p *Program) Build(pkg, path string) error {
	r, err := p.execute(context.Background(), nil, "build", pkg, "-o", path)
	if err == nil && r.Code != 0 {
		err = fmt.Errorf("fletch build %s: exit code %d\n%s", pkg, r.Code, r.Stderr)
	}
	return err
}
