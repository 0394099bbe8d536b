// Package suspect carries doubts about an input file from the code that reads its bytes to the task or the command
// that uses its records. A doubt, such as that the file is a Git LFS pointer, is no error, because the job may be right
// all the same. It becomes a warning if the work succeeds, and helps to explain a failure. Notes carries
// facts whose meaning depends on the job.
package suspect

import "context"

type key struct{}

// Watch returns a context whose doubts go to f. Any goroutine may call f.
func Watch(ctx context.Context, f func(doubt error)) context.Context {
	return context.WithValue(ctx, key{}, f)
}

// Report passes a doubt to the watcher of a context, if it has one. The doubt names the file. Nil is ignored.
func Report(ctx context.Context, doubt error) {
	if doubt == nil {
		return
	}
	if f, ok := ctx.Value(key{}).(func(error)); ok {
		f(doubt)
	}
}
