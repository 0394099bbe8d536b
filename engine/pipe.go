package engine

import (
	"fmt"
	"reflect"
	"slices"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/pipe"
	"fletch/internal/base/plan"
)

// Pipe writes each record as a line to the standard input of a program, and returns the lines of its standard output, as Hadoop Streaming
// does: Pipe(lines, "python3", "mapper.py"). No shell is involved. On a cluster, ship scripts with fletch submit --file.
//
// One process gets a part of the records, which does not depend on the cores, in their order; none is started if there are no records. It may answer at any
// time, with any number of lines. Only "\n" ends a line, and the last line may lack it. A record must not contain one. The program runs
// again if its task does, and for the sample of a SortBy over a large input.
//
// The program must read all its input and exit with status 0, or the task fails. Its standard error goes to the job's log, up to 1000 lines
// for each process, and the last lines are part of the error. Reading and writing count as progress. When the program has ended, or its
// output is no longer needed, its process group is killed. If processes that it has left behind keep its output open, the task fails
// once they have printed nothing for two seconds.
//
// No output line can be traced to a record. So a failure of the program, or of a function between it and the next shuffle, quarantines no
// record. For the same reason, a Union of the output with the input, or with other results of the input, has no fixed order.
func Pipe(lines Dataset[string], command string, args ...string) Dataset[string] {
	args = slices.Clone(args)
	// Another attempt may get other output for the same input: Python, for one, iterates over a set in another order in each process.
	out := lines.d.narrow("Pipe", reflect.TypeFor[string](), plan.Varies, nil, func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		return pipe.Stream(t, out.node, command, args, to)
	})
	out.require(command != "", "the command is empty")
	return Dataset[string]{d: out.withOptions(fmt.Sprintf("%q %q", command, args))}
}
