package servers

import (
	"embed"
	"fmt"
	"net/url"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob"

	"fletch/test/loopback"
)

// Azure starts Azurite, Microsoft's emulator of Azure Storage, and returns the name of an empty container in it. Until the test ends, the
// environment has what opens it, and nothing else for Azure.
func Azure(t testing.TB) string {
	t.Helper()
	program := azurite(t)
	dir := t.TempDir() // it is removed after the server has ended
	u := &url.URL{Scheme: "http", Host: loopback.Address()}
	//nolint:noctx // it ends with the test
	start(t, exec.Command("node", program, "--blobHost", u.Hostname(), "--blobPort", u.Port(), "--location", dir, "--silent", "--disableTelemetry",
		"--skipApiVersionCheck", "--loose"), u.Host) // without --loose it refuses checksums
	return azureContainer(t, u.String())
}

// azureContainer sets the environment for the server at an address and makes a container there.
func azureContainer(t testing.TB, address string) string {
	t.Helper()
	for _, name := range []string{"AZURE_STORAGE_ACCOUNT", "AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN"} {
		t.Setenv(name, "")
	}
	t.Setenv("AZURE_TOKEN_CREDENTIALS", "EnvironmentCredential") // whatever goes wrong, nothing asks a metadata address
	// Every Azurite has this account and its key.
	const account, key = "devstoreaccount1", "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw=="
	text := fmt.Sprintf("AccountName=%s;AccountKey=%s;BlobEndpoint=%s/%[1]s", account, key, address)
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", text)
	client, err := azblob.NewClientFromConnectionString(text, nil)
	if err == nil {
		_, err = client.CreateContainer(t.Context(), "tests", nil)
	}
	if err != nil {
		t.Fatalf("make a container in azurite: %v", err)
	}
	return "az://tests"
}

//go:embed azurite/package.json azurite/package-lock.json
var azuritePackage embed.FS

// azurite returns the program.
func azurite(t testing.TB) string {
	t.Helper()
	dir := install(t, azuritePackage, "azurite", "npm ci --ignore-scripts --no-audit --no-fund --loglevel=error")
	return filepath.Join(dir, "node_modules", "azurite", "dist", "src", "blob", "main.js")
}
