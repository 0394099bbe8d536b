// Package main is a plugin that the test builds with other flags than its host.
package main

import "fletch/fault"

// Job is never called.
func Job([]string) (any, error) { return nil, fault.WithClass(fault.User, nil) }

func main() {}
