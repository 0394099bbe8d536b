package noaccess

import "sync"

// handlerData is what the signal handler reads. The handler is in assembly, because it runs outside of any goroutine.
type handlerData struct {
	start    uintptr // of the region
	previous uintptr // the address of the handler that gets all other faults
}

var handler handlerData

// action is the system's struct sigaction. Linux and macOS both begin it with the handler.
type action struct {
	handler uintptr
	_       [3]uint64 // flags and mask, which stay as Go has set them
}

// installed says how many calls of Run need the handler. At other times the process has only its own handler, so
// a C library that replaces or inspects that is not affected.
var installed struct {
	sync.Mutex
	users    int
	replaced action
}

func installHandler() {
	installed.Lock()
	defer installed.Unlock()
	if installed.users == 0 {
		sigaction(nil, &installed.replaced)
		handler.previous = installed.replaced.handler
		own := installed.replaced
		own.handler = handlerAddress()
		sigaction(&own, nil)
	}
	installed.users++
}

func removeHandler() {
	installed.Lock()
	defer installed.Unlock()
	installed.users--
	if installed.users == 0 {
		sigaction(&installed.replaced, nil)
	}
}
