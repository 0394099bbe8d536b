// Package launch runs a job in a child process. It builds the job's package as a program, or has an executor load a
// plugin. It starts the child and reports how the child ended. The child could also run alone (see local.Main). launch
// adds the build, forwards signals, and cleans up if the child could not. This package is not an API.
package launch
