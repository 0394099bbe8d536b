// Package build builds a job's package for executors. The result must run the code that go build compiles, which is called the
// ordinary build. So a job keeps the engine that its own tests run, whatever fletch submits it. This package is not an API.
//
// The usual form is a plugin (plugin.go). This program opens it if the job uses the same sources of Fletch, the same versions of other
// modules and the same Go. Otherwise Build makes the program (cmd/executor) from what the job uses. Build passes on the user's
// settings (settings.go), and then compares what both builds consist of (compare.go).
//
// Where that is impossible (form.go), the ordinary build itself makes a static program that contains the job (static.go).
package build
