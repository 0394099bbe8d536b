// Package servers starts real object stores and databases for tests, each at a loopback address of its own. They end with their test and leave nothing.
// Tests that use them have the build tag integration, because the servers must be compiled or installed first. This package is not an API.
package servers
