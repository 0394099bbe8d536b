// Package userdir manages a user's cache of built jobs on this machine:
//
//	$XDG_CACHE_HOME/fletch/<kind>/<hash of the package>   a built job
//	$XDG_CACHE_HOME/fletch/programs/<SHA-256>             a program that was packed with a plugin
//	$XDG_CACHE_HOME/fletch/sums/<version of a file>       a symbolic link whose text is the SHA-256 of a fletch program
//
// This package is not an API.
package userdir
