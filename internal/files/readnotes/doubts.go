package readnotes

import "context"

type doubtsKey struct{}

// WatchDoubts returns a context whose doubts go to f. Any goroutine may call f.
func WatchDoubts(ctx context.Context, f func(doubt error)) context.Context {
	return context.WithValue(ctx, doubtsKey{}, f)
}

// ReportDoubt passes a doubt to the watcher of a context, if it has one. The doubt names the file. Nil is ignored.
func ReportDoubt(ctx context.Context, doubt error) {
	if doubt == nil {
		return
	}
	if f, ok := ctx.Value(doubtsKey{}).(func(error)); ok {
		f(doubt)
	}
}
