// Package build builds a job's package as a plugin, and finds the program that opens it. That is this program if the job uses the
// same sources of Fletch, the same versions of other modules and the same Go. Otherwise Build makes the program (cmd/executor) from
// what the job uses. So a job keeps the engine that its own tests run, whatever fletch submits it. This package is not an API.
//
// The plugin must run the code that go build compiles, which is called the ordinary build. Build passes on the user's
// settings (settings.go), and then compares what both builds consist of (compare.go).
package build
