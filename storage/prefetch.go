package storage

// Prefetcher is a File whose reads have a high latency. A reader that knows which bytes it will need hides that latency by asking for them
// early.
type Prefetcher interface {
	File
	// Prefetch starts to read n bytes at an offset, with one request. ReadAt takes them from memory until release is called. If there is no
	// memory for them, Prefetch does nothing and returns nil.
	Prefetch(offset, n int64) (release func())
	// Window returns how many bytes one task should hold in this way, in all its files together. It changes with the free memory.
	Window() int64
}

// Remote reports whether an input file is in an object store or on a web server.
func Remote(name string) bool {
	p, err := providerOf("input", name)
	_, versioned := p.(Versioned)
	return err == nil && versioned
}

// InStore reports whether an input file is in an object store.
func InStore(name string) bool {
	p, err := providerOf("input", name)
	_, isStore := p.(Store)
	return err == nil && isStore
}
