//go:build !amd64 || purego

package jsontext

import "unicode/utf8"

func isUTF8(s []byte) bool { return utf8.Valid(s) }
