// Package orderpb has the protobuf messages of package gocode.
package orderpb

//go:generate go tool -modfile=../../../tools/go.mod buf generate --template buf.gen.yaml
