// Tally reads the output of go test -json. It prints the result of each package and the output of each failed test as they
// arrive, and the counts at the end. Plain go test holds a result back until all packages before it have finished.
//
// It uses only the standard library, because make test has to compile it before the first result can appear.
package main

import (
	"fmt"
	"os"
)

func main() {
	if err := run(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
