package servers

import (
	"embed"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"fletch/test/loopback"
)

// This file starts servers that speak S3's protocol. Each gets an empty bucket, and sets the environment of the test.

//go:embed compatible
var compatibleFiles embed.FS

// The access key has the form that Garage demands.
var compatibleKeyID, compatibleSecret = "GK" + strings.Repeat("1", 24), strings.Repeat("2", 64)

// KMSKey is the only key of MinIO's KMS.
const KMSKey = "tests"

// compatible is one such server before its start.
type compatible struct {
	t                     testing.TB
	program, dir, address string
}

func newCompatible(t testing.TB, program string) compatible {
	t.Helper()
	installed := install(t, compatibleFiles, "compatible",
		"micromamba create --quiet --yes --prefix ./env --channel conda-forge --file packages.txt")
	c := compatible{t, filepath.Join(installed, "env", "bin", program), t.TempDir(), loopback.Address()}
	if err := os.MkdirAll(filepath.Join(c.dir, "data", "bucket"), 0o755); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c compatible) command(args ...string) *exec.Cmd {
	cmd := exec.Command(c.program, args...) //nolint:noctx // a server ends with the test
	cmd.Dir, cmd.Env = c.dir, []string{"HOME=" + c.dir, "GARAGE_CONFIG_FILE=garage.toml"}
	return cmd
}

// run returns the standard output of a command that sets the server up.
func (c compatible) run(args ...string) string {
	c.t.Helper()
	cmd, messages := c.command(args...), new(strings.Builder)
	cmd.Stderr = messages
	output, err := cmd.Output()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", cmd, err, messages)
	}
	return string(output)
}

func (c compatible) start(server *exec.Cmd, variables ...string) S3Server {
	c.t.Helper()
	server.Env = append(server.Env, variables...)
	start(c.t, server, c.address)
	s := S3Server{Endpoint: "http://" + c.address, Bucket: "bucket"}
	s.Environment = s3Environment(s.Endpoint, compatibleKeyID, compatibleSecret)
	s.setEnvironment(c.t)
	return s
}

// Rclone starts rclone serve s3.
func Rclone(t testing.TB) S3Server {
	c := newCompatible(t, "rclone")
	return c.start(c.command("serve", "s3", "--addr", c.address, "--auth-key", compatibleKeyID+","+compatibleSecret, "data"))
}

// MinIO starts MinIO.
func MinIO(t testing.TB) S3Server {
	c := newCompatible(t, "minio")
	return c.start(c.command("server", "--quiet", "--address", c.address, "data"),
		"MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_ROOT_USER="+compatibleKeyID, "MINIO_ROOT_PASSWORD="+compatibleSecret,
		"MINIO_KMS_SECRET_KEY="+KMSKey+":"+base64.StdEncoding.EncodeToString(make([]byte, 32)))
}

// SeaweedFS starts SeaweedFS.
func SeaweedFS(t testing.TB) S3Server {
	c := newCompatible(t, "weed")
	host, port, _ := strings.Cut(c.address, ":")
	s := c.start(c.command("server", "-dir=data", "-ip="+host, "-ip.bind="+host, "-s3", "-s3.port="+port, "-s3.port.iceberg=0",
		"-master.telemetry=false", "-master.volumeSizeLimitMB=256", "-volume.max=50"),
		"AWS_ACCESS_KEY_ID="+compatibleKeyID, "AWS_SECRET_ACCESS_KEY="+compatibleSecret)
	newCompatible(t, "rclone").run("mkdir", ":s3:"+s.Bucket, "--s3-provider=SeaweedFS", "--s3-endpoint="+s.Endpoint,
		"--s3-access-key-id="+compatibleKeyID, "--s3-secret-access-key="+compatibleSecret)
	return s
}

const garageConfig = `metadata_dir = "metadata"
data_dir = "blocks"
replication_factor = 1
rpc_bind_addr = %[1]q
rpc_public_addr = %[1]q
rpc_secret = %[2]q
[s3_api]
s3_region = "us-east-1"
api_bind_addr = %[3]q
`

// Garage starts Garage.
func Garage(t testing.TB) S3Server {
	c := newCompatible(t, "garage")
	config := fmt.Appendf(nil, garageConfig, loopback.Address(), compatibleSecret, c.address)
	if err := os.WriteFile(filepath.Join(c.dir, "garage.toml"), config, 0o600); err != nil {
		t.Fatal(err)
	}
	s := c.start(c.command("server"))
	node, _, _ := strings.Cut(c.run("node", "id", "--quiet"), "@")
	c.run("layout", "assign", "--zone", "z", "--capacity", "1G", node)
	c.run("layout", "apply", "--version", "1")
	c.run("key", "import", "--yes", compatibleKeyID, compatibleSecret)
	c.run("bucket", "create", s.Bucket)
	c.run("bucket", "allow", "--read", "--write", s.Bucket, "--key", compatibleKeyID)
	return s
}
