package warcio_test

import (
	"context"
	"fmt"

	"fletch/engine"
	"fletch/format/warcio"
	"fletch/local"
)

func ExampleRead() {
	responses := warcio.Read(engine.NewJob("pages"), "testdata/*.warc.gz", warcio.Types("response"))
	sizes := engine.Process(responses, func(_ *engine.Task, r warcio.Record, emit func(int)) error {
		if resp, err := r.Response(); err == nil && resp.Status == 200 {
			emit(len(resp.Body))
		}
		return nil
	})
	fmt.Println(local.Collect(context.Background(), sizes))
	// Output: [84 84 84 84 84] <nil>
}
