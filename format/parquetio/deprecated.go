package parquetio

import "fletch/format/source"

// Also is source.Also.
//
// Deprecated: Use [source.Also], which every format takes.
func Also(patterns ...string) Option { return source.Also(patterns...) }

// InDirectories is source.InDirectories.
//
// Deprecated: Use [source.InDirectories], which every format takes.
func InDirectories(column, comparison string, values ...any) Option {
	return source.InDirectories(column, comparison, values...)
}

// Natural is source.Natural.
//
// Deprecated: Use [source.Natural], which every format takes.
func Natural() Option { return source.Natural() }

// OnlyNewFiles is source.OnlyNewFiles.
//
// Deprecated: Use [source.OnlyNewFiles], which every format takes.
func OnlyNewFiles() Option { return source.OnlyNewFiles() }

// TablesAsFiles is source.TablesAsFiles.
//
// Deprecated: Use [source.TablesAsFiles], which every format takes.
func TablesAsFiles() Option { return source.TablesAsFiles() }
