package servers

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"fletch/test/loopback"
)

// PostgresServer is a PostgreSQL server with the superuser and the database postgres. It listens at a loopback address only.
type PostgresServer struct {
	Address  string // HOST:PORT
	Password string // of the superuser
	Passfile string // has that password for all users, in the format of ~/.pgpass

	bin, dir string
	owner    *syscall.Credential // nil unless this process is root, which the server refuses
	process  *os.Process
	exited   chan struct{} // closed when the process has ended
}

// Postgres starts a server that ends with the test.
func Postgres(t testing.TB) *PostgresServer {
	t.Helper()
	s, err := StartPostgres(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// StartPostgres starts a server with default settings in a temporary directory. The caller must close it. It removes the variables of
// PostgreSQL's clients from this process, because they could lead a test or a benchmark to a developer's own server.
func StartPostgres(ctx context.Context) (*PostgresServer, error) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "PG") {
			if err := os.Unsetenv(name); err != nil {
				return nil, err
			}
		}
	}
	s := &PostgresServer{Address: loopback.Address(), Password: rand.Text()}
	var err error
	if s.bin, err = postgresPrograms(); err != nil {
		return nil, err
	}
	if s.dir, err = os.MkdirTemp("", "fletch-postgres-"); err != nil {
		return nil, err
	}
	if err = s.initialize(ctx); err == nil {
		err = s.Start(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// postgresPrograms returns the directory of the server's programs. Debian keeps them out of PATH.
func postgresPrograms() (string, error) {
	if found, err := filepath.Glob("/usr/lib/postgresql/*/bin/initdb"); err == nil && len(found) > 0 {
		return filepath.Dir(found[len(found)-1]), nil
	}
	initdb, err := exec.LookPath("initdb")
	if err != nil {
		return "", fmt.Errorf("install PostgreSQL with test/install-tools.sh postgres: %w", err)
	}
	return filepath.Dir(initdb), nil
}

func (s *PostgresServer) initialize(ctx context.Context) error {
	s.Passfile = filepath.Join(s.dir, "pgpass")
	password := filepath.Join(s.dir, "password")
	err := errors.Join(os.WriteFile(s.Passfile, []byte("*:*:*:*:"+s.Password+"\n"), 0o600), os.WriteFile(password, []byte(s.Password), 0o644))
	if err == nil && os.Geteuid() == 0 {
		err = s.disown()
	}
	if err != nil {
		return err
	}
	initdb := s.command(ctx, "initdb", "--no-sync", "--username=postgres", "--pwfile="+password,
		"--auth-local=scram-sha-256", "--auth-host=md5", // which uses SCRAM unless a password is stored as MD5
		"--encoding=UTF8", "--locale=C")
	if out, err := initdb.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", initdb, err, out)
	}
	return nil
}

// disown gives the directory to the user nobody.
func (s *PostgresServer) disown() error {
	nobody, err := user.Lookup("nobody")
	if err != nil {
		return err
	}
	uid, errUID := strconv.Atoi(nobody.Uid)
	gid, errGID := strconv.Atoi(nobody.Gid)
	s.owner = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	return errors.Join(errUID, errGID, os.Chown(s.dir, uid, gid))
}

func (s *PostgresServer) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(s.bin, name), args...)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = s.dir, []string{"PGDATA=" + filepath.Join(s.dir, "data")}, &syscall.SysProcAttr{Credential: s.owner}
	return cmd
}

// Start starts the server after Crash, and returns when it has recovered.
func (s *PostgresServer) Start(ctx context.Context) error {
	host, port, err := net.SplitHostPort(s.Address)
	if err != nil {
		return err
	}
	var output strings.Builder
	server := s.command(context.WithoutCancel(ctx), "postgres", "-h", host, "-p", port, "-k", "")
	server.Stdout, server.Stderr, server.SysProcAttr.Pdeathsig = &output, &output, syscall.SIGQUIT
	started, exited := make(chan error), make(chan struct{})
	go func() {
		defer close(exited)
		runtime.LockOSThread() // see start
		defer runtime.UnlockOSThread()
		started <- server.Start()
		server.Wait() //nolint:errcheck // it is made to crash in the end
	}()
	if err := <-started; err != nil {
		return err
	}
	s.process, s.exited = server.Process, exited
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for s.command(ctx, "pg_isready", "--host", host, "--port", port, "--username", "postgres").Run() != nil {
		select {
		case <-exited:
			return fmt.Errorf("%s has exited:\n%s", server, &output)
		case <-ctx.Done():
			s.Crash()
			return fmt.Errorf("%s is not ready: %w\n%s", server, ctx.Err(), &output)
		case <-time.After(20 * time.Millisecond):
		}
	}
	return nil
}

// URL returns the superuser's URL of a database. It has no password.
func (s *PostgresServer) URL(database string) string {
	return "postgres://postgres@" + s.Address + "/" + database
}

// Psql returns the path of the program psql.
func (s *PostgresServer) Psql() string { return filepath.Join(s.bin, "psql") }

// SQL runs statements in the database postgres, each in its own transaction, and returns their rows as lines with | between the values.
func (s *PostgresServer) SQL(ctx context.Context, statements ...string) (string, error) {
	psql := s.command(ctx, "psql", "--no-psqlrc", "--quiet", "--no-align", "--tuples-only", "--set=ON_ERROR_STOP=1", s.URL("postgres"))
	for _, statement := range statements {
		psql.Args = append(psql.Args, "--command", statement)
	}
	var stderr strings.Builder
	psql.Env, psql.Stderr = []string{"PGPASSWORD=" + s.Password}, &stderr
	out, err := psql.Output()
	if err != nil {
		return "", fmt.Errorf("%q: %w\n%s", statements, err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}

// Crash ends all processes of the server at once, without a checkpoint. Unlike SIGKILL, this leaves no shared memory behind.
func (s *PostgresServer) Crash() {
	if s.process != nil {
		s.process.Signal(syscall.SIGQUIT) //nolint:errcheck // it may have exited
		<-s.exited
	}
}

// Close ends the server and removes its data.
func (s *PostgresServer) Close() error {
	s.Crash()
	return os.RemoveAll(s.dir)
}
