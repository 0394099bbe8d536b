// Package cookbook holds the recipes of docs/cookbook.md, as examples that go test runs. This package is not an API.
package cookbook
