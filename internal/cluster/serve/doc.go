// Package serve is the listening side that all daemons share. One port carries gRPC, Raft and HTTP, which are told
// apart by the first bytes of a connection. Nothing listens beyond this machine unless told to. Some pages report a
// daemon's health. The package knows nothing about messages. This package is not an API.
package serve
