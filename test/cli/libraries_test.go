//go:build libraries && integration

package cli

import (
	"os"
	"path/filepath"
	"testing"

	"fletch/test/internal/clitest"
)

// TestLibraries builds and runs the plugin of a job that imports the latest versions of popular libraries. Some have assembly code that works
// in a program but not in a plugin, and some raise the versions of modules that Fletch uses. The result depends on what has been published, so
// only make libraries runs this test.
func TestLibraries(t *testing.T) {
	dir, fletch := t.TempDir(), clitest.Fletch()
	run(t, dir, nil, fletch, "init", "job")
	job := filepath.Join(dir, "job")
	const imports = `package main

import (
	_ "github.com/ClickHouse/clickhouse-go/v2"
	_ "github.com/PuerkitoBio/goquery"
	_ "github.com/go-sql-driver/mysql"
	_ "github.com/redis/go-redis/v9"
	_ "github.com/twmb/franz-go/pkg/kgo"
	_ "go.mongodb.org/mongo-driver/v2/mongo"
	_ "go.uber.org/zap"
)
`
	if err := os.WriteFile(filepath.Join(job, "libraries.go"), []byte(imports), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, job, nil, "go", "mod", "tidy")
	run(t, job, nil, fletch, "build", ".", "-o", "job.so")
	run(t, job, nil, fletch, "run", "--quiet", "job.so", "--input", "data", "--output", "out")
	if _, err := os.Stat(filepath.Join(job, "out", "_SUCCESS")); err != nil {
		t.Error(err)
	}
}
