package build

import (
	"bytes"
	"go/format"
	"go/scanner"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// sameSource tells whether two files exist and compile to the same code. Formatters and git often rewrite vendored
// files, which is no reason to refuse a job.
func sameSource(pathA, pathB string) bool {
	a, errA := os.ReadFile(pathA)
	b, errB := os.ReadFile(pathB)
	if errA != nil || errB != nil {
		return false
	}
	if bytes.Equal(a, b) {
		return true
	}
	switch filepath.Ext(pathB) {
	case ".go":
		return slices.Equal(goTokens(a), goTokens(b))
	case ".s", ".c", ".cc", ".cpp", ".h", ".hpp":
		return strings.ReplaceAll(string(a), "\r\n", "\n") == strings.ReplaceAll(string(b), "\r\n", "\n")
	}
	return false
}

// goTokens returns the tokens of a formatted Go file, including the comments that the go tool reads.
func goTokens(text []byte) (tokens []string) {
	if formatted, err := format.Source(text); err == nil {
		text = formatted
	}
	mayUseCgo := bytes.Contains(text, []byte(`"C"`))
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(text)), text, nil, scanner.ScanComments)
	for {
		switch _, kind, literal := s.Scan(); {
		case kind == token.EOF:
			return tokens
		case kind != token.COMMENT, mayUseCgo, strings.HasPrefix(literal, "//go:"):
			tokens = append(tokens, kind.String()+literal)
		}
	}
}
