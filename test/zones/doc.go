// Package zones tests that a time keeps its zone through every operator and in stored data, and that files and
// batches get UTC. This package is not an API.
package zones
