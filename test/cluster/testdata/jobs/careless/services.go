package main

import (
	"context"
	"fmt"

	"fletch/engine"
	"fletch/format/jsonio"
)

// This file has what the last release can't build.
func init() {
	warn = (*engine.Task).Warn
	ask = func(numbers engine.Dataset[string], fail, failed string) engine.Dataset[string] {
		numbers = engine.Pipe(numbers, "sh", "-c", `echo "piped with $API_KEY" >&2; cat`)
		answers, failures := engine.Call(numbers, func(_ context.Context, number string) (string, error) {
			if number == fail {
				return "", engine.Final(fmt.Errorf("the service has refused %s", key))
			}
			return number, nil
		}, engine.CallOptions[string]{})
		jsonio.Write(failures, failed)
		return answers
	}
}
