// Package stores runs jobs on real servers that speak S3's protocol, and on a real Nessie: make soak RUN=real-stores.
// This package is not an API.
package stores
