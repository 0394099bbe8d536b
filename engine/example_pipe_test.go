package engine_test

import (
	"context"
	"fmt"
	"strings"

	"fletch/engine"
)

func ExamplePipe() {
	job := engine.NewJob("example")
	show(engine.Pipe(engine.FromSlice(job, poem), "sed", "-n", "s/rose/tulip/gp"))
	// Output:
	// the tulip is red
	// the tulip is a tulip
}

// translator stands for something that is expensive to open.
type translator struct{ *strings.Replacer }

func (translator) Close() { fmt.Println("closed") }

func ExampleNewResource() {
	job := engine.NewJob("example")
	model := engine.NewResource(job, func(context.Context) (translator, error) {
		fmt.Println("opened")
		return translator{strings.NewReplacer("red", "rouge", "blue", "bleu")}, nil
	})
	show(engine.Process(engine.FromSlice(job, poem), func(t *engine.Task, line string, emit func(string)) error {
		m, err := model.Get(t.Context())
		if err != nil {
			return err
		}
		emit(m.Replace(line))
		return nil
	}))
	// Output:
	// opened
	// closed
	// the rose is rouge
	// the violet is bleu
	// the rose is a rose
}
