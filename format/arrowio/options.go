package arrowio

import "fletch/format/internal/dirs"

// Option configures how ReadWith reads files.
type Option func(*options)

type options struct {
	dirs.Selection
	natural bool
}

// InDirectories reads only the files in matching Hive-style directories: InDirectories("year", ">=", 2025) reads events/year=2026/. The
// comparisons are = != < <= > >=. With several values, = matches any of them and != none of them. Other directories are not even listed. Empty
// strings and missing values (nil) share one directory name, which is read if either matches.
func InDirectories(column, comparison string, values ...any) Option {
	return func(o *options) { o.InDirectories(column, comparison, values) }
}

// Also adds further input patterns to ReadWith. A file that several of them match is read once.
func Also(patterns ...string) Option {
	return func(o *options) { o.Patterns = append(o.Patterns, patterns...) }
}

// Natural reads types as they describe themselves, as sink.Natural writes them: columns by the names of json tags, an enum or a UUID from its
// text, a sql.Null from a column with nulls.
func Natural() Option { return func(o *options) { o.natural = true } }
