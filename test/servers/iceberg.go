package servers

import (
	"embed"
	"net/url"
	"os/exec"
	"path/filepath"
	"testing"

	"fletch/test/loopback"
)

//go:embed iceberg
var icebergFiles embed.FS

// Catalog is a running REST catalog of Apache Iceberg. It checks no credentials and vends none: Guard adds both. It keeps the tables' metadata
// in memory, and their other files are in the store.
type Catalog struct {
	URL   *url.URL
	Store S3Server

	python string
}

// Iceberg starts an empty catalog and its store. It leaves the test's environment alone.
func Iceberg(t testing.TB) *Catalog {
	t.Helper()
	store := S3At(t, loopback.Address())
	c := startCatalog(t, "s3://"+store.Bucket)
	c.Store = store
	return c
}

// IcebergOnDisk starts an empty catalog that has all files of its tables below a directory, and returns its URL.
func IcebergOnDisk(t testing.TB, warehouse string) string {
	t.Helper()
	return startCatalog(t, warehouse).URL.String()
}

func startCatalog(t testing.TB, warehouse string) *Catalog {
	t.Helper()
	dir := install(t, icebergFiles, "iceberg", append(pythonCommands(t),
		"mvn --batch-mode --quiet org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=jars",
		"javac --release 25 -cp jars/* Catalog.java")...)
	c := &Catalog{URL: &url.URL{Scheme: "http", Host: loopback.Address()}, python: filepath.Join(dir, "python", "bin", "python")}
	//nolint:noctx // it ends with the test
	start(t, exec.Command("java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", dir+":"+dir+"/jars/*",
		"Catalog", c.URL.Hostname(), c.URL.Port(), warehouse), c.URL.Host)
	return c
}

// pyIcebergPrelude connects to the catalog. Without a region, PyIceberg would ask AWS for it.
const pyIcebergPrelude = `
import os, sys, pyarrow
from pyiceberg.catalog.rest import RestCatalog
catalog = RestCatalog("tests", uri=sys.argv[1], **{"s3.endpoint": os.environ["AWS_ENDPOINT_URL"], "s3.region": os.environ["AWS_REGION"]})
catalog._namespace_separator = "\x1f"  # the server asks for %2E, but PyIceberg would send that as a bare dot
`

// PyIceberg runs a Python script, which can use the module pyarrow and the variable catalog.
func (c *Catalog) PyIceberg(t testing.TB, script string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), c.python, "-c", pyIcebergPrelude+script, c.URL.String())
	// versitygw fails on the uploads of pyarrow if they have checksums.
	cmd.Env = append([]string{"HOME=" + t.TempDir(), "AWS_REQUEST_CHECKSUM_CALCULATION=when_required"}, c.Store.Environment...)
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("PyIceberg: %v\n%s", err, output)
	}
}
