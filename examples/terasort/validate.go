package main

import (
	"flag"
	"fmt"
	"hash/crc32"
	"math"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/textio"
	"fletch/local"
)

// validate declares a job that counts and sums records, and fails if any record is out of order. It writes its results
// to the output and, as counters, into the summary.
//
// Tasks read the parts of the input in parallel. Each makes a summary of its records, and Summarize merges the summaries
// in the order of the input. So neighbours are compared even if the input was split between them.
func validate(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("terasort validate", flag.ContinueOnError)
	input := flags.String("input", "", "files to check, in the order of their names (a path, a directory or a glob)")
	output := flags.String("output", "", "directory for the report")
	unsorted := flags.Bool("unsorted", false, "only count and sum, because the input is not sorted yet")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("terasort-validate")
	whole := engine.Summarize(textio.ReadLines(job, *input), func(l *textio.Line, s *summary) agg.Columns {
		return agg.Columns{agg.Fold(s, l, checker{})}
	})
	report := engine.Process(whole, func(t *engine.Task, s summary, emit func(string)) error {
		if s.Disorders > 0 && !*unsorted {
			return s.disorder()
		}
		show := func(name string, n int64) {
			t.Add(name, n)
			emit(fmt.Sprintf("%s: %d", name, n))
		}
		show("records", s.Records)
		show("checksum", s.Checksum)
		if !*unsorted {
			show("duplicate keys", s.Duplicates)
		}
		return nil
	})
	textio.Write(report, *output)
	return job, nil
}

// checker is an aggregator that folds lines into their summary.
type checker struct{}

func (checker) Add(s *summary, l textio.Line)  { *s = s.followedBy(summaryOf(l)) }
func (checker) Merge(s *summary, next summary) { *s = s.followedBy(next) }
func (checker) Finish(s summary) summary       { return s }

// summary describes successive records.
type summary struct {
	Records     int64
	Checksum    int64 // of all records, independent of their order: the sum of their CRC-32C modulo 2^63
	Duplicates  int64 // records with the same key as the record before
	Disorders   int64 // records with a smaller key than the record before
	Early, Late place // the first such record, and the one before it
	First, Last place // of all records
}

// place is a record's key and its place in the input.
type place struct {
	File   string
	Offset int64
	Key    string
}

func summaryOf(l textio.Line) summary {
	at := place{l.File, l.Offset, key(l.Text)}
	return summary{Records: 1, Checksum: int64(crc32.Checksum([]byte(l.Text), castagnoli)), First: at, Last: at}
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// followedBy returns the summary of the records of s followed by those of next.
func (s summary) followedBy(next summary) summary {
	if s.Records == 0 {
		return next
	}
	if next.Records == 0 {
		return s
	}
	late, early := s.Last, next.First
	s.Records += next.Records
	s.Checksum = (s.Checksum + next.Checksum) & math.MaxInt64
	s.Duplicates += next.Duplicates
	s.Last = next.Last
	if early.Key == late.Key {
		s.Duplicates++
	}
	if early.Key < late.Key {
		if s.Disorders == 0 {
			s.Late, s.Early = late, early
		}
		s.Disorders++
	}
	if s.Disorders == 0 {
		s.Late, s.Early = next.Late, next.Early
	}
	s.Disorders += next.Disorders
	return s
}

// disorder returns an error that names the first record that is out of order.
func (s summary) disorder() error {
	return fmt.Errorf("%d of %d records are out of order; the first: %q at byte %d of %s follows %q at byte %d of %s (for input that is not sorted yet, use --unsorted)",
		s.Disorders, s.Records, s.Early.Key, s.Early.Offset, s.Early.File, s.Late.Key, s.Late.Offset, s.Late.File)
}
