package servers

import (
	"embed"
	"os/exec"
	"strings"
	"testing"

	"fletch/test/loopback"
)

//go:embed nessie
var nessieFiles embed.FS

// Nessie starts an empty Nessie whose tables are in a store, and returns the URL of its Iceberg catalog.
func Nessie(t testing.TB, store S3Server) string {
	t.Helper()
	dir := install(t, nessieFiles, "nessie",
		"micromamba create --quiet --yes --prefix ./env --channel conda-forge openjdk=21",
		"mvn --batch-mode --quiet org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy -DoutputDirectory=. "+
			"-Dmdep.stripVersion -Dartifact=org.projectnessie.nessie:nessie-quarkus:0.99.0:jar:runner")
	host, _, _ := strings.Cut(loopback.Address(), ":") // no other process has this host
	address := host + ":19120"
	//nolint:noctx // it ends with the test
	server := exec.Command(dir+"/env/bin/java", "-Xmx1g", "-XX:TieredStopAtLevel=1",
		"-Dquarkus.config.locations=application.properties",
		"-Dquarkus.http.host="+host, "-jar", "nessie-quarkus-runner.jar")
	server.Dir, server.Env = dir, store.Environment
	start(t, server, address)
	return "http://" + address + "/iceberg?vending=false"
}
