// Package api defines how masters, workers, executors and clients talk to each other: the messages and services,
// generated from the .proto files in fletch/v1, their conversion to the engine's types, and errors that keep their
// class across a call. Other packages use protobuf types only at their edges. This package is not an API.
//
// The path of a .proto file must be unique in a process, which Fletch shares with its users' code. That is why these
// files have a directory of their own.
package api

//go:generate go tool -modfile=../../../tools/go.mod buf lint
//go:generate go tool -modfile=../../../tools/go.mod buf generate --template buf.gen.yaml
