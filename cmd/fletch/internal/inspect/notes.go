package inspect

import (
	"fmt"
	"slices"

	"fletch/internal/base/text/units"
	"fletch/internal/driver/probe"
)

// note states a guess and the flag that overrides it. It must not quote a record, because fletch init writes it into the job.
func (in *Input) note(format string, args ...any) {
	in.Guesses = append(in.Guesses, fmt.Sprintf(format, args...))
}

// noteColumns adds a note if there are columns. The first verb of the format stands for them.
func (in *Input) noteColumns(columns []string, format string, args ...any) {
	if len(columns) > 0 {
		in.note(format, append([]any{listOf("column", columns)}, args...)...)
	}
}

// listOf names things in a sentence: the columns "a", "b".
func listOf(noun string, names []string) string {
	const most = 20
	if len(names) > 1 {
		noun += "s"
	}
	if len(names) > most {
		return fmt.Sprintf("the %s %s and %d more", noun, quoteAll(names[:most]), len(names)-most)
	}
	return "the " + noun + " " + quoteAll(names)
}

// Notes returns the guesses and the failure.
func (in *Input) Notes() []string {
	notes := append([]string{}, in.Guesses...)
	if in.unended {
		notes = append(notes, "The pipe was not read to its end, so its size and its rows are lower bounds.")
	}
	if in.Failure != "" {
		notes = append(notes, in.Failure)
	}
	return notes
}

// LeftOut returns sentences about the columns that the records of Head lack, and those for which a Table of them has no room.
func (in *Input) LeftOut(records []Value, screen int) []string {
	notes := slices.DeleteFunc(unreadable(in.Record, ""), func(note string) bool { return slices.Contains(in.Guesses, note) })
	if in.Format == JSON && in.Estimated && len(records) > maxShown {
		notes = append(notes, fmt.Sprintf("The columns are those of a sample of %s. Members that only later records have are left out.",
			units.Plural(in.Sampled, "record")))
	}
	if hidden := in.hiddenColumns(records, screen); len(hidden) > 0 {
		notes = append(notes, fmt.Sprintf("The terminal is too narrow for %s. To see all, give --json.", listOf("column", hidden)))
	}
	return notes
}

// unreadable returns a sentence for each column within c that no field can read.
func unreadable(c *probe.Column, prefix string) (notes []string) {
	for _, inner := range c.Inner {
		switch {
		case inner.Unreadable != "":
			notes = append(notes, fmt.Sprintf("The column %q is left out: %s.", prefix+inner.Name, inner.Unreadable))
		case c.Type == probe.Struct:
			notes = append(notes, unreadable(inner, prefix+inner.Name+".")...)
		default:
			notes = append(notes, unreadable(inner, prefix)...)
		}
	}
	return notes
}
