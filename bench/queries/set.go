// Package queries describes a benchmark that consists of numbered SQL queries over a directory of Parquet tables.
//
// Each such benchmark has a directory in this module with these files, which python/run.py reads too:
//
//	tables.txt      the names of the tables; the data of each is a file NAME.parquet
//	queries/NN.sql  query NN, whose answer has only one correct order
package queries

import (
	"cmp"
	"embed"
	"fmt"
	"io/fs"
	"strings"
)

// Set is the queries of one benchmark.
type Set struct {
	Name  string // of the directory; also the peers' flag --work
	Files embed.FS
	// SameAs has the queries that have no file, each with the number of a query that has the same answer.
	SameAs map[int]int
}

// Tables returns the names of the tables.
func (s Set) Tables() ([]string, error) {
	text, err := s.Files.ReadFile("tables.txt")
	return strings.Fields(string(text)), err
}

// Numbers returns the numbers of the queries in order. They may have gaps.
func (s Set) Numbers() (numbers []int) {
	for n := range 100 {
		if _, err := fs.Stat(s.Files, s.fileOf(n)); err == nil {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// SQL returns a query.
func (s Set) SQL(number int) (string, error) {
	text, err := s.Files.ReadFile(s.fileOf(number))
	if err != nil {
		return "", fmt.Errorf("%s has no query %d: choose one of %v", s.Name, number, s.Numbers())
	}
	return string(text), nil
}

func (s Set) fileOf(number int) string {
	return fmt.Sprintf("queries/%02d.sql", cmp.Or(s.SameAs[number], number))
}
