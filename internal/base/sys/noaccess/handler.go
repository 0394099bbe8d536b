package noaccess

import (
	"sync"

	"fletch/internal/base/sys/platform"
)

// handlerData is what the signal handler reads. The handler is in assembly, because it runs outside of any goroutine.
type handlerData struct {
	start    uintptr // of the region
	previous uintptr // the address of the handler that gets all other faults
}

var handler handlerData

// installed says how many calls of Run need the handler. At other times the process has only its own handler, so
// a C library that replaces or inspects that is not affected.
var installed struct {
	sync.Mutex
	users    int
	replaced platform.SignalAction
}

// installHandler keeps the flags and the mask that Go has set. If the system refuses, survivesNilCheck notices.
func installHandler() {
	installed.Lock()
	defer installed.Unlock()
	installed.users++
	if installed.users > 1 || platform.SwapFaultAction(nil, &installed.replaced) != nil {
		return
	}
	handler.previous = installed.replaced.Handler
	own := installed.replaced
	own.Handler = handlerAddress()
	platform.SwapFaultAction(&own, nil) //nolint:errcheck // see above
}

func removeHandler() {
	installed.Lock()
	defer installed.Unlock()
	installed.users--
	if installed.users == 0 && installed.replaced.Handler != 0 {
		platform.SwapFaultAction(&installed.replaced, nil) //nolint:errcheck // the handler would do no harm
	}
}
