package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestNamesRemoteTable(t *testing.T) {
	for code, want := range map[string]bool{
		`import "fletch/format/delta"; delta.Read[T](job, "s3://lake/t")`:                   true,
		`import "fletch/format/iceberg"; iceberg.Read[T](job, "a.b", iceberg.Catalog(url))`: true,
		`import "fletch/format/delta"; delta.Read[T](job, *input)`:                          false,
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte(code), 0o600); err != nil {
			t.Fatal(err)
		}
		if namesRemoteTable(dir) != want {
			t.Errorf("%s: want %t", code, want)
		}
	}
}
