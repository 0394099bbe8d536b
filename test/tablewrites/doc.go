// Package tablewrites tests iceberg.Write and delta.Write alike, through their public API, with a catalog and a store in memory. Package tables
// compares them with other engines. This package is not an API.
package tablewrites
