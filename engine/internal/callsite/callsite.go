// Package callsite finds the place in a job's code that adds an operator.
package callsite

import (
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"
)

// helpers holds the line at which each function has first called engine.Helper, by the function's name. All instances of a generic function
// have one name.
var helpers sync.Map

// MarkHelper implements engine.Helper, which must call it directly.
func MarkHelper() {
	var pc [1]uintptr
	f, _ := runtime.CallersFrames(pc[:runtime.Callers(3, pc[:])]).Next()
	helpers.LoadOrStore(f.Function, f.Line)
}

// Caller returns the file and line of the nearest caller that is neither a helper nor part of Fletch. If the job's function is a helper
// itself, it returns the line in that function.
func Caller() string {
	var pcs [maxFrames]uintptr
	site := "unknown"
	for _, pc := range pcs[:runtime.Callers(2, pcs[:])] {
		f := frameAt(pc)
		if callsJob(f) {
			break
		}
		if inFletch(f) {
			continue
		}
		site = filepath.Join(filepath.Base(filepath.Dir(f.File)), filepath.Base(f.File)) + ":" + strconv.Itoa(f.Line)
		// An operator above the call of Helper must have the same site when the function runs for the first time and later.
		if line, marked := helpers.Load(f.Function); !marked || f.Line < line.(int) {
			break
		}
	}
	return site
}

// Library returns the function of Fletch that the job's code has called, such as minhash.Duplicates, if that adds the
// operator op of another package. Otherwise it returns "".
func Library(op string) string {
	var pcs [maxFrames]uintptr
	called := ""
	for _, pc := range pcs[:runtime.Callers(2, pcs[:])] {
		f := frameAt(pc)
		if !inFletch(f) || strings.HasSuffix(f.File, "_test.go") { // the tests of formats are jobs
			break
		}
		called = f.Function
	}
	return libraryOf(called, op)
}

// libraryOf is Library for a function as the runtime names it, such as fletch/engine/graph.Components[...].
func libraryOf(function, op string) string {
	qualified, _, _ := strings.Cut(function, "[")
	pkg, name, _ := strings.Cut(path.Base(qualified), ".")
	isExported := strings.IndexFunc(name, unicode.IsUpper) == 0 && !strings.Contains(name, ".") // not a method or closure
	isLibrary := !slices.Contains(notLibraries, pkg) && !strings.Contains(qualified, "/internal/")
	if !isExported || !isLibrary || strings.HasPrefix(op, pkg+".") {
		return ""
	}
	return pkg + "." + name
}

// notLibraries are the packages whose functions are operators themselves, or run them.
var notLibraries = []string{"engine", "local", "connectortest"}

// Origin has hashes of the stack on which a node was added: of the call in the job's code, and of the frames within Fletch. Unlike Caller, it
// tells apart the calls on one line.
type Origin struct{ Call, within uint64 }

// CurrentOrigin returns the origin of a node that its caller adds.
func CurrentOrigin() (o Origin) {
	var pcs [maxFrames]uintptr
	for _, pc := range pcs[:runtime.Callers(2, pcs[:])] {
		hash := &o.Call
		if o.Call == 0 && inFletch(frameAt(pc)) {
			hash = &o.within
		}
		*hash = *hash*0x9e3779b97f4a7c15 + uint64(pc)
	}
	return o
}

const maxFrames = 256

// frames caches the results of frameAt. All operators are added through the same few frames.
var frames sync.Map

// frameAt describes one of the results of runtime.Callers.
func frameAt(pc uintptr) *runtime.Frame {
	if f, ok := frames.Load(pc); ok {
		return f.(*runtime.Frame)
	}
	f, _ := runtime.CallersFrames([]uintptr{pc}).Next()
	frames.Store(pc, &f)
	return &f
}

// inFletch reports whether a frame belongs to a package that adds operators on behalf of a job.
func inFletch(f *runtime.Frame) bool {
	return hasPrefix(f.Function, "fletch/engine.", "fletch/format/", "fletch/local.", "fletch/internal/base/plan/jobflags.") ||
		hasPrefix(f.Function, "fletch/engine/", "fletch/connector.", "fletch/connector/") && !strings.HasSuffix(f.File, "_test.go")
}

// callsJob reports whether a frame belongs to a package that calls the job's function. These differ between processes.
func callsJob(f *runtime.Frame) bool {
	if hasPrefix(f.Function, "fletch/worker/executor.", "fletch/internal/cluster/submit/describe.", "fletch/cmd/internal/host.") {
		return !strings.HasSuffix(f.File, "_test.go")
	}
	return hasPrefix(f.Function, "runtime.", "testing.")
}

func hasPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(s, p) })
}
