package protoio_test

import (
	"context"
	"fmt"
	"os"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"fletch/engine"
	"fletch/format/protoio"
	"fletch/local"
)

// One job writes messages, and another reads them.
func Example() {
	dir, err := os.MkdirTemp("", "example-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)

	job := engine.NewJob("write")
	protoio.Write(engine.Map(engine.Range(job, 1, 4), wrapperspb.Int64), dir+"/numbers")
	if _, err := local.Run(context.Background(), job, local.Config{}); err != nil {
		panic(err)
	}

	messages := protoio.Read[*wrapperspb.Int64Value](engine.NewJob("read"), dir+"/numbers")
	fmt.Println(local.Collect(context.Background(), engine.Map(messages, (*wrapperspb.Int64Value).GetValue)))
	// Output: [1 2 3] <nil>
}
