// Package transfer carries shuffle outputs between workers over HTTP. A Registry knows the outputs of a worker, a Handler serves them, and
// a Client fetches them. The package is separate from shuffle so that a job's plugin does not contain HTTP.
//
// # Requests
//
//	GET /v1/jobs/{job}/shuffle/{exchange}/{lo}-{hi}?attempts=a,b,c&offset=n&limit=m
//	GET /v1/jobs/{job}/shuffle/{exchange}/{lo}-{hi}/verify?attempts=a
//	GET /v1/jobs/{job}/shuffle/outputs/{attempt}
//
// The first one is a shuffle.Query. Its response is part of the stream of blocks, and its length is known beforehand.
// Long sections go from the file to the socket within the kernel, which needs a plain connection (a *net.TCPConn). With
// Accept-Encoding: lz4, the response is one LZ4 frame, and the header Fletch-Length has the uncompressed length.
//
// The second one makes the worker check its copy of the blocks. A reader sends it when it has received damaged data: if
// the copy is damaged, the output is lost. Otherwise the reader fetches once more, and then its own attempt fails.
//
// The third one returns the whole file of an output, for a handover. The receiver verifies all of it.
//
// # Other responses
//
//	204            the worker's copy is intact
//	404            outputs are missing or damaged, or lack the block   {"lost": ["a", ...], "reason": "..."}
//	410            the worker's copy is damaged                        the same
//	400, 414, 416  the query is invalid                                {"reason": "..."}
//	503            the worker is out of descriptors or memory for now  the same
//
// If a worker stays unreachable through all retries, all its outputs count as lost. So that one bad file does not have
// that effect, a worker verifies any block that it fails to send.
//
// This package is not an API.
package transfer
