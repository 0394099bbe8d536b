// Package transfer carries shuffle outputs between workers over HTTP. A Registry knows the outputs of a worker, a Handler serves them, and
// a Client fetches them. The package is separate from shuffle so that a job's plugin does not contain HTTP.
//
// A Query becomes a GET request. The response is the requested part of the stream of blocks, and its length is known beforehand. Long
// sections go from the file to the socket within the kernel, which needs a plain connection (a *net.TCPConn).
//
// All other responses are JSON. They say which outputs are gone and why, or why the query is refused. Addresses, limits and the stream:
// docs/format/shuffle.md. This package is not an API.
package transfer
