package suite

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/test/loopback"
)

const bucket = "bucket"

// s3Server is a running versitygw with one bucket, whose objects are files of a directory.
type s3Server struct {
	endpoint string
	root     string
	env      []string // points a process at this server, and disables all other AWS endpoints and credentials
	process  *exec.Cmd
}

// startS3 starts a server with an empty bucket. The caller must stop it.
func startS3(ctx context.Context, c Config) (*s3Server, error) {
	program, err := goRun(ctx, c.Repository, "tool", "-modfile="+filepath.Join("tools", "versitygw", "go.mod"), "-n", "versitygw")
	if err != nil {
		return nil, err
	}
	root, err := os.MkdirTemp(c.Work, "s3-")
	if err != nil {
		return nil, err
	}
	s := &s3Server{root: root}
	if err := errors.Join(os.Mkdir(s.files(), 0o755), s.start(ctx, strings.TrimSpace(program))); err != nil {
		return nil, errors.Join(err, s.stop())
	}
	return s, nil
}

// files returns the directory that has the bucket's objects as files.
func (s *s3Server) files() string { return filepath.Join(s.root, bucket) }

func (s *s3Server) start(ctx context.Context, program string) error {
	const access, secret = "bench", "secret-of-the-benchmarks"
	address := loopback.Address()
	s.endpoint = "http://" + address
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			s.env = append(s.env, name+"=")
		}
	}
	s.env = append(s.env, "AWS_ENDPOINT_URL="+s.endpoint, "AWS_ACCESS_KEY_ID="+access, "AWS_SECRET_ACCESS_KEY="+secret, "AWS_REGION=us-east-1",
		"AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null")
	s.process = exec.CommandContext(ctx, program, "--access", access, "--secret", secret, "--port", address, "--quiet", "--keep-alive", "posix", s.root)
	s.process.Env = []string{} // it reads many variables
	s.process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := s.process.Start(); err != nil {
		return err
	}
	return s.waitReady(ctx)
}

// waitReady waits until the server answers.
func (s *s3Server) waitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.endpoint, nil)
		if err != nil {
			return err
		}
		response, err := http.DefaultClient.Do(request)
		if err == nil {
			return response.Body.Close()
		}
		if backoff.Sleep(ctx, 20*time.Millisecond) != nil {
			return fmt.Errorf("versitygw does not answer: %w", err)
		}
	}
}

// stop stops the server and removes its objects.
func (s *s3Server) stop() error {
	if s.process != nil && s.process.Process != nil {
		s.process.Process.Kill() //nolint:errcheck // it may have ended
		s.process.Wait()         //nolint:errcheck // it was killed
	}
	return os.RemoveAll(s.root)
}

// upload puts the files of a directory into the bucket through the server's protocol. See bench/cmd/upload.
func (s *s3Server) upload(ctx context.Context, c Config, dir, prefix string) error {
	if err := build(ctx, c, c.Module, "./cmd/upload"); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, c.bin("upload"), dir, bucket, prefix)
	cmd.Env = append(os.Environ(), s.env...)
	fmt.Fprintf(c.Progress, "upload %s\n", filepath.Base(dir))
	return runCommand(cmd)
}
