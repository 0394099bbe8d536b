package pool_test

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/ipc"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"go.uber.org/goleak"

	"fletch/format/arrowio"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "model" {
		os.Exit(serve(os.Args[2]))
	}
	goleak.VerifyTestMain(m)
}

// model returns the program that serve is.
func model(t *testing.T, processes, rows int) arrowio.Program {
	return arrowio.Program{Command: []string{os.Args[0], "model", t.TempDir()}, Processes: processes, BatchRows: rows}
}

// firstBatches returns the length of the first batch of each process that a model has had.
func firstBatches(p arrowio.Program) []string {
	return strings.Fields(contents(p.Command[2] + "/batches"))
}

type answer struct {
	Text  string
	Rows  int // of its batch
	Index int
	PID   int
}

// serve answers texts, some of which are orders. Its processes leave marks in dir.
func serve(dir string) int {
	fmt.Println("loading")
	first, _ := os.OpenFile(dir+"/batches", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	number := arrow.PrimitiveTypes.Int32
	schema := arrow.NewSchema([]arrow.Field{
		{Name: "text", Type: arrow.BinaryTypes.LargeString, Nullable: true}, {Name: "rows", Type: number}, {Name: "index", Type: number}, {Name: "pid", Type: number},
	}, nil)
	in, err := ipc.NewReader(os.Stdin)
	if err != nil {
		panic(err)
	}
	for out := ipc.NewWriter(os.Stdout, ipc.WithSchema(schema)); in.Next(); {
		b, texts := array.NewRecordBuilder(memory.DefaultAllocator, schema), in.Record().Column(0).(*array.String)
		fmt.Fprintln(first, texts.Len())
		first.Close()
		for i := range texts.Len() {
			text := texts.Value(i)
			_, intact := os.Stat(dir + "/break")
			switch {
			case intact == nil, strings.HasPrefix(text, "poison"), text == "alone" && texts.Len() > 1,
				slices.Contains([]string{"once", "break"}, text) && os.Mkdir(dir+"/"+text, 0o700) == nil:
				out.Close()
				fmt.Fprintln(os.Stderr, "Traceback\nValueError: no good")
				return 1
			case text == "hang":
				io.Copy(io.Discard, os.Stdin)
			case text == "print":
				fmt.Println("debugging")
			case text == "chatter":
				fmt.Fprint(os.Stderr, strings.Repeat("chatter\n", 1001))
			case text == "drop":
				continue
			}
			for i, value := range []any{text, texts.Len(), os.Getenv("FLETCH_POOL_INDEX"), os.Getpid()} {
				b.Field(i).AppendValueFromString(fmt.Sprint(value))
			}
		}
		rec := b.NewRecord()
		if out.Write(rec); texts.Value(0) == "twice" {
			out.Write(rec)
		}
	}
	return 0
}
