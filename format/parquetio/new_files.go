package parquetio

// OnlyNewFiles reads only the files that the job's output has not consumed in earlier jobs. The job needs exactly one output, with
// sink.Append, which records them together with its parts. A consumed file that has changed is an error.
func OnlyNewFiles() Option { return func(o *options) { o.OnlyNew = true } }
