package inspect

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"fletch/format/csvio"
	"fletch/format/source"
	"fletch/internal/driver/probe"
)

// Config overrides what would be detected. Each field up to Records has the flag of its name.
type Config struct {
	Format string // one of Formats
	// Checkpoint chooses among those of a checkpoint directory.
	Checkpoint string
	// Strings names the columns whose types are not inferred, with commas between them, or is * for all.
	Strings string
	// Encoding is that of text, CSV or JSON: see source.Encoding.
	Encoding string

	// Of tables:
	Catalog  string
	Snapshot string     // an ID, a version, a branch or a tag
	AsOf     *time.Time // in UTC

	// Of CSV:
	Delimiter       byte
	Comment, Escape *byte  // zero: there is none
	Header, Quotes  string // whether files have them: "yes" or "no"
	SkipLines       *int   // above the header or the first record
	EmptyLines      bool
	DecimalMark     string
	TimeLayout      string
	Null            []string // if it is empty but not nil, no word means no value

	// RecordsAt are the names that lead to the records of JSON files. If it is empty but not nil, the records are at the top.
	RecordsAt []string

	// Records is how many records from the beginning the sample must include.
	Records int
	// OtherFiles says that the types and options will also read files that were not sampled.
	OtherFiles bool

	shortRows bool // rows of CSV may lack their last fields
}

// Validate refuses settings with which no file could be read.
func (c *Config) Validate() error {
	switch {
	case c.TimeLayout != "" && probe.With(csvio.TimeLayout(c.TimeLayout)).Err != nil:
		return fmt.Errorf("--time-layout is %q: write how the files would have January 2, 2006, such as 02/01/2006 if the day comes first", c.TimeLayout)
	case c.Encoding != "" && source.EncodingOf(source.Encoding(c.Encoding)) == nil:
		return fmt.Errorf("--encoding is %q: give an IANA name such as utf-8, windows-1252 or utf-16le", c.Encoding)
	case c.Quotes == "no" && c.Escape != nil && *c.Escape != 0:
		return errors.New("--escape applies only within quotes: leave out either it or --quotes no")
	case c.Snapshot != "" && c.AsOf != nil:
		return errors.New("--snapshot and --as-of both select a snapshot: leave out one of them")
	case c.Catalog != "" && c.Format == Delta:
		return errors.New("--catalog is for Iceberg: name a Delta Lake table by its directory")
	case c.impliesTable() && (c.impliesCSV() || c.RecordsAt != nil || c.Checkpoint+c.Encoding != "" || !slices.Contains([]string{"", Iceberg, Delta}, c.Format)):
		return errors.New("the flags describe both a table and plain files: a table takes only --catalog, --snapshot, --as-of, and --format iceberg or delta")
	}
	return nil
}

// impliesTable reports whether a setting is given that only tables have.
func (c *Config) impliesTable() bool {
	return c.Format == Iceberg || c.Format == Delta || c.Catalog+c.Snapshot != "" || c.AsOf != nil
}

// impliesCSV reports whether a setting is given that only CSV has.
func (c *Config) impliesCSV() bool {
	return c.Delimiter != 0 || c.Comment != nil || c.Escape != nil || c.SkipLines != nil || c.EmptyLines || c.Null != nil ||
		c.Header+c.Quotes+c.DecimalMark+c.TimeLayout != ""
}

// isString reports whether Config.Strings names a column.
func (in *Input) isString(column string) bool {
	in.inferred = append(in.inferred, column)
	given := in.config.Strings
	return given == "*" || given != "" && (given == column || slices.Contains(strings.Split(given, ","), column))
}

// checkStrings refuses a name in Config.Strings that has had no effect.
func (in *Input) checkStrings() error {
	given := in.config.Strings
	if given == "" || given == "*" || slices.Contains(in.inferred, given) {
		return nil
	}
	for name := range strings.SplitSeq(given, ",") {
		switch {
		case len(in.inferred) == 0:
			return fmt.Errorf("no type of input %s is inferred: leave out --strings", in.Pattern)
		case !slices.Contains(in.inferred, name):
			return fmt.Errorf("--strings names %q, but the types that are inferred are those of %s", name, listOf("column", in.inferred))
		}
	}
	return nil
}
