package fileio

import "fletch/format/source"

// Also is source.Also.
//
// Deprecated: Use [source.Also], which every format takes.
func Also(patterns ...string) Option { return source.Also(patterns...) }

// OnlyNewFiles is source.OnlyNewFiles.
//
// Deprecated: Use [source.OnlyNewFiles], which every format takes.
func OnlyNewFiles() Option { return source.OnlyNewFiles() }
