// Package queries describes a benchmark that consists of numbered SQL queries over a directory of Parquet tables.
//
// Each such benchmark has a directory in this module with these files, which python/run.py reads too:
//
//	tables.txt      the names of the tables; the data of each is a file NAME.parquet
//	queries/NN.sql  query NN, whose answer has only one correct order
//
// A peer that needs its own version of a query has it in python/ENGINE_queries/DIRECTORY/NN.sql.
package queries

import (
	"embed"
	"fmt"
	"io/fs"
	"strings"
)

// Set is the queries of one benchmark.
type Set struct {
	Name  string // of the directory; also the peers' flag --work
	Files embed.FS
	Only  []int // if not nil, the numbers of the queries that take part, in order
}

// Tables returns the names of the tables.
func (s Set) Tables() ([]string, error) {
	text, err := s.Files.ReadFile("tables.txt")
	return strings.Fields(string(text)), err
}

// Numbers returns the numbers of the queries in order. They may have gaps.
func (s Set) Numbers() (numbers []int) {
	if s.Only != nil {
		return s.Only
	}
	for n := range 100 {
		if _, err := fs.Stat(s.Files, fileOf(n)); err == nil {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// SQL returns a query.
func (s Set) SQL(number int) (string, error) {
	text, err := s.Files.ReadFile(fileOf(number))
	if err != nil {
		return "", fmt.Errorf("%s has no query %d: choose one of %v", s.Name, number, s.Numbers())
	}
	return string(text), nil
}

func fileOf(number int) string { return fmt.Sprintf("queries/%02d.sql", number) }
