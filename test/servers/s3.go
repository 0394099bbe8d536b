package servers

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"fletch/test/loopback"
)

// The access key of every S3Server.
const (
	s3KeyID  = "tester"
	S3Secret = "St8cV2eKr7Wa4Px1" // tests search for it, so no embedded source may have it
)

// S3Server is a running S3 server with one bucket.
type S3Server struct {
	Endpoint string // such as http://127.0.0.1:40123
	Bucket   string
	Dir      string // has the bucket's objects as files, and below .sgwtmp the pieces of uploads that are neither completed nor abandoned
	// Environment is what a process needs to use the server, and what keeps it from any other one.
	Environment []string
}

// S3 starts versitygw with an empty bucket, and sets the environment of the test for it.
func S3(t testing.TB) S3Server {
	t.Helper()
	s := S3At(t, loopback.Address())
	s.setEnvironment(t)
	return s
}

func (s *S3Server) setEnvironment(t testing.TB) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	for _, v := range s.Environment {
		name, value, _ := strings.Cut(v, "=")
		t.Setenv(name, value)
	}
}

// S3At starts versitygw with an empty bucket at a HOST:PORT of this machine. Unlike S3 it leaves the test's environment alone, so parallel tests
// can use it: they pass Environment to their processes.
func S3At(t testing.TB, address string) S3Server {
	t.Helper()
	program := tool(t, "versitygw")
	dir := t.TempDir()
	s := S3Server{Endpoint: "http://" + address, Bucket: "bucket", Dir: filepath.Join(dir, "bucket")}
	if err := os.Mkdir(s.Dir, 0o755); err != nil {
		t.Fatal(err)
	}
	//nolint:noctx // it ends with the test
	server := exec.Command(program, "--access", s3KeyID, "--secret", S3Secret, "--port", address, "--quiet", "--keep-alive", "posix", dir)
	server.Env = []string{} // it reads many variables
	start(t, server, address)
	s.Environment = s3Environment(s.Endpoint, s3KeyID, S3Secret)
	return s
}

func s3Environment(endpoint, keyID, secret string) []string {
	return []string{
		"AWS_ENDPOINT_URL=" + endpoint, "AWS_ACCESS_KEY_ID=" + keyID, "AWS_SECRET_ACCESS_KEY=" + secret, "AWS_REGION=us-east-1",
		"AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null",
	}
}

// Left returns an error if there is something in the bucket that jobs have to remove: an upload that is neither completed nor abandoned, or a file that
// does not belong to the result of a job. An attempt that has lost may still be removing what it wrote when its job has ended.
func (s *S3Server) Left() error {
	left, err := filepath.Glob(filepath.Join(s.Dir, ".sgwtmp", "multipart", "*", "*"))
	if err == nil {
		err = filepath.WalkDir(s.Dir, func(path string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() && !strings.HasPrefix(e.Name(), "part-") && e.Name() != "_SUCCESS" {
				left = append(left, path)
			}
			return err
		})
	}
	if err == nil && len(left) > 0 {
		err = fmt.Errorf("in the store there is still %v", left)
	}
	return err
}
