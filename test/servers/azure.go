package servers

import (
	"context"
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob"

	"fletch/internal/flock"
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

// azurite returns the program. It is installed once, in the user's directory for caches.
func azurite(t testing.TB) string {
	t.Helper()
	lock, err := azuritePackage.ReadFile("azurite/package-lock.json")
	if err != nil {
		t.Fatal(err)
	}
	caches, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(caches, "fletch-tests", fmt.Sprintf("azurite-%x", sha256.Sum256(lock))[:24])
	if err := installAzurite(t.Context(), dir); err != nil {
		t.Fatalf("install azurite, the emulator of Azure Storage: %v", err)
	}
	return filepath.Join(dir, "node_modules", "azurite", "dist", "src", "blob", "main.js")
}

func installAzurite(ctx context.Context, dir string) error {
	for _, program := range []string{"node", "npm"} {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("this test needs Node.js 18 or later with npm: make test-integration installs it: %w", err)
		}
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	lock, err := os.OpenFile(dir+".lock", os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := flock.Wait(ctx, lock); err != nil { // another package's test may be installing it
		return err
	}
	if _, err := os.Stat(dir); err == nil || !errors.Is(err, os.ErrNotExist) {
		return err
	}
	unfinished := dir + ".new"
	if err := errors.Join(os.RemoveAll(unfinished), os.Mkdir(unfinished, 0o755)); err != nil {
		return err
	}
	for _, name := range []string{"package.json", "package-lock.json"} {
		text, err := azuritePackage.ReadFile("azurite/" + name)
		if err == nil {
			err = os.WriteFile(filepath.Join(unfinished, name), text, 0o644)
		}
		if err != nil {
			return err
		}
	}
	npm := exec.CommandContext(ctx, "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error")
	npm.Dir = unfinished
	if output, err := npm.CombinedOutput(); err != nil {
		return fmt.Errorf("npm ci: %w: %s", err, output)
	}
	return os.Rename(unfinished, dir)
}
