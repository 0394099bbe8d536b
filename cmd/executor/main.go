// Executor runs the plugin of one job. fletch build makes this program, in place of fletch itself, for a job whose engine, modules
// or version of Go are not those of fletch: see package host.
package main

import (
	"context"
	"fmt"
	"os"

	"fletch/cmd/internal/host"
	_ "fletch/storage/az"
	_ "fletch/storage/gs"
	_ "fletch/storage/https"
	_ "fletch/storage/s3"
)

func main() {
	args := os.Args[1:]
	if len(args) > 0 && args[0] == "executor" { // as fletch itself is called
		args = args[1:]
	}
	if err := host.Main(context.Background(), args); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}
