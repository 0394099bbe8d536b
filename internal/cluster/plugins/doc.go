// Package plugins handles jobs in the form of Go plugins. A plugin contains its job's code and a copy of the packages
// of Fletch that the job links. The program that opens the plugin contains these packages, too, and Go merges the two
// copies. Go does not check everything that this requires, but Preflight does: it compares how both were built and from
// which sources, without running any code of the plugin. For this purpose, fletch build appends a Manifest to the file:
// docs/format/plugin.md. A Store keeps plugins by their SHA-256.
//
// A job that can't be a plugin is linked into its program (see worker/executor/static). Its manifest then stands in for the plugin.
//
// The package never opens a plugin (see cmd/internal/open) and never builds one (see cmd/fletch/internal/build), because masters and
// workers link it. This package is not an API.
package plugins
