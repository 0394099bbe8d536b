package textio

import "fletch/engine/plan"

// Option configures how ReadWith and ReadLinesWith read files.
type Option func(*options)

type options struct{ plan.Input }

// Also adds further input patterns. A file that several of them match is read once.
func Also(patterns ...string) Option {
	return func(o *options) { o.Patterns = append(o.Patterns, patterns...) }
}

// TablesAsFiles reads the files of a Delta Lake, Iceberg or Hudi table, or of a Spark streaming output, as they are, with any deleted,
// outdated or uncommitted rows. Without it, such an input is an error unless its metadata proves that the files hold the current rows.
func TablesAsFiles() Option { return func(o *options) { o.TablesAsFiles = true } }

// OnlyNewFiles reads only the files that the job's output has not consumed in earlier jobs. The job needs exactly one output, with
// sink.Append, which records them together with its parts. A consumed file that has changed is an error.
func OnlyNewFiles() Option { return func(o *options) { o.OnlyNew = true } }
