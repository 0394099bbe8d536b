package jsonio

import "fletch/format/internal/dirs"

// Option configures how ReadWith reads files.
type Option func(*options)

type options struct {
	dirs.Selection
	natural bool
	path    []string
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

// RecordsAt reads the elements of an array within an object: RecordsAt("Records") for {"Records": [...]}, and RecordsAt("data", "items")
// for {"data": {"items": [...]}}. The array may have any size. Other members are skipped, and null holds no records. A file may have
// several such objects, and arrays of them where the path expects one. The names must match exactly. An object that lacks one is a failed
// record. One task reads all of a file.
func RecordsAt(name string, more ...string) Option {
	return func(o *options) { o.path = append([]string{name}, more...) }
}

// Natural reads a sql.Null from a plain value or null, as sink.Natural writes it, and not from an object as encoding/json does.
func Natural() Option { return func(o *options) { o.natural = true } }
