package render

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"fletch/internal/base/text/terminal"
	"fletch/internal/base/text/units"
	"fletch/report"
)

// The summary shortens stage names so that its lines fit into summaryColumns, but never below minName.
const (
	summaryColumns = 140
	minName        = 40
)

// minWait is how long the attempts of a stage must have waited for spilled data before the summary shows it.
const minWait = 100 * time.Millisecond

// Summary writes the result of a job: tables of its stages and its multi-way joins, a line about the whole job, the user's
// counters, the outputs, the advice, and the warnings.
func Summary(w io.Writer, j report.Job) {
	fmt.Fprintf(w, "%s\n", terminal.Line(strings.TrimSpace(j.Name+"  "+j.ID)))
	if j.RunID != "" {
		fmt.Fprintf(w, "run %s\n", terminal.Line(RunTitle(&j)))
	}
	if len(j.Stages) > 0 {
		fmt.Fprint(w, "\n")
		writeTable(w, "", stageTable(j.Stages))
	}
	for i := range j.Stages {
		fmt.Fprint(w, skew(&j.Stages[i]))
		if s := &j.Stages[i]; s.Needs != "" {
			fmt.Fprintf(w, "\nstage %d needs %s\n", s.ID, terminal.Line(s.Needs))
		}
	}
	writeJoins(w, j.Joins)
	fmt.Fprintf(w, "\n%s\n", totals(&j))
	for i := range j.Stages {
		fmt.Fprint(w, callSummary(&j, &j.Stages[i]))
	}
	for i := range j.Loops {
		fmt.Fprintln(w, terminal.Line(describeLoop(&j, &j.Loops[i])))
	}
	for _, note := range j.Notes {
		fmt.Fprintln(w, terminal.Line(note))
	}
	if j.Checkpoints != "" && j.State != report.Waiting && j.State != report.Running {
		fmt.Fprintf(w, "its checkpoints are in %s\n", terminal.Line(j.Checkpoints))
	}
	if j.Priority != 0 {
		fmt.Fprintf(w, "priority %d\n", j.Priority)
	}
	if j.LeftOut > 0 {
		fmt.Fprintf(w, "left out %s beside the input, such as %s\n", units.Plural(exact(int64(j.LeftOut)), "name"), terminal.Line(j.LeftOutExample))
	}
	if j.FailedRecords > 0 {
		fmt.Fprintln(w, quarantined(&j))
	}
	if j.Waits != "" {
		fmt.Fprintf(w, "waiting: %s\n", terminal.Line(j.Waits))
	}
	if j.Error != "" {
		fmt.Fprint(w, "\n"+failure(j.Error))
	}
	if len(j.Events) > 0 {
		fmt.Fprint(w, "\nevents\n")
		for _, e := range j.Events {
			fmt.Fprintf(w, "  %s  %s\n", e.Time.Local().Format(time.TimeOnly), terminal.Line(e.Text))
		}
	}
	writeCounters(w, &j)
	if len(j.Outputs) > 0 {
		fmt.Fprint(w, "\noutputs\n")
		writeTable(w, "  ", outputTable(j.Outputs))
	}
	writeEarlierOutputs(w, j.EarlierOutputs)
	writeWallTime(w, j.WallTime)
	writeAdvice(w, j.Advice)
	if len(j.Warnings) > 0 {
		fmt.Fprint(w, "\n")
		Warnings(w, j)
	}
}

// Essentials writes what a command shows even if it prints no summary: the warnings, and as one more of them, the
// records that the outputs lack.
func Essentials(w io.Writer, j report.Job) {
	Warnings(w, j)
	if j.FailedRecords > 0 && j.State == report.Succeeded {
		fmt.Fprintf(w, "warning: %s\n", quarantined(&j))
	}
}

// Warnings writes the warnings of a job.
func Warnings(w io.Writer, j report.Job) {
	for _, text := range j.Warnings {
		fmt.Fprintf(w, "warning: %s\n", terminal.Line(text))
	}
}

// stageColumns are the figures of stages that have started. A figure without meaning is left empty.
var stageColumns = []struct {
	title string
	cell  func(s *report.Stage) string
}{
	{"TASKS", tasks},
	{"ATTEMPTS", func(s *report.Stage) string {
		if s.Attempts <= s.Completed+s.Running {
			return ""
		}
		return strconv.Itoa(s.Attempts)
	}},
	{"ROWS IN", func(s *report.Stage) string { return units.Count(s.Metrics.RowsIn) }},
	{"ROWS OUT", func(s *report.Stage) string { return units.Count(s.Metrics.RowsOut) }},
	{"QUARANTINED", func(s *report.Stage) string {
		if s.FailedRecords == 0 {
			return ""
		}
		return units.Count(s.FailedRecords)
	}},
	{"BYTES IN", func(s *report.Stage) string { return sizeIfAny(s.Metrics.BytesIn) }},
	{"BYTES OUT", func(s *report.Stage) string { return sizeIfAny(s.Metrics.BytesOut) }},
	{"SHUFFLED", func(s *report.Stage) string { return sizeIfAny(s.Metrics.ShuffleBytes) }},
	{"PEAK", func(s *report.Stage) string { return sizeIfAny(s.Metrics.PeakBytes) }},
	{"SPILLED", func(s *report.Stage) string {
		if s.Metrics.Spills == 0 {
			return ""
		}
		return fmt.Sprintf("%s in %d", units.Bytes(s.Metrics.SpilledBytes), s.Metrics.Spills)
	}},
	{"WAITED", func(s *report.Stage) string {
		wait := time.Duration(s.Metrics.SpillWaitNanos)
		if wait < minWait {
			return ""
		}
		return units.Duration(wait.Seconds())
	}},
	{"TIME", func(s *report.Stage) string { return units.Duration(s.Seconds) }},
}

func sizeIfAny(bytes int64) string {
	if bytes == 0 {
		return ""
	}
	return units.Bytes(bytes)
}

// stageTable has the names last, because they can be long.
func stageTable(stages []report.Stage) []*column {
	table := []*column{{title: "STAGE", right: true}}
	for _, c := range stageColumns {
		table = append(table, &column{title: c.title, right: true})
	}
	table = append(table, &column{title: "INPUT"}, &column{title: "OPERATORS"})
	for i := range stages {
		s := &stages[i]
		row := []string{strconv.Itoa(s.ID)}
		for _, c := range stageColumns {
			cell := ""
			if hasStarted(s) {
				cell = c.cell(s)
			}
			row = append(row, cell)
		}
		addRow(table, append(row, inputCell(s, stages), s.Name)...)
	}
	names := table[len(table)-1]
	room := summaryColumns
	for _, c := range table[:len(table)-1] {
		if wide := c.width(); wide > 0 {
			room -= wide + 2
		}
	}
	for i, name := range names.cells {
		names.cells[i] = unicodeGlyphs.shorten(name, max(room, minName))
	}
	return table
}

// tasks returns the number of tasks of a stage. If not all are completed, it also returns how many are.
func tasks(s *report.Stage) string {
	if hasEnded(s) {
		return strconv.Itoa(s.Tasks)
	}
	return ofTasks(s.Completed, s.Tasks)
}

// skew returns the line about a stage with a partition that is much larger than the others.
func skew(s *report.Stage) string {
	if s.Skew == nil {
		return ""
	}
	operator, _, _ := strings.Cut(s.Name, " ")
	return fmt.Sprintf("\nstage %d is skewed: partition %d of %s has %s, %.1f times the mean, and a single task reads all of it\n",
		s.ID, s.Skew.Partition, terminal.Line(operator), units.Bytes(s.Skew.Bytes), float64(s.Skew.Bytes)/float64(max(s.Skew.MeanBytes, 1)))
}

// totals returns the line about the whole job.
func totals(j *report.Job) string {
	var words []string
	switch j.State {
	case report.Waiting, report.Running:
		words = append(words, fmt.Sprintf("%s for %s", j.State, units.Duration(j.Seconds)))
	case report.Succeeded:
		words = append(words, "succeeded in "+units.Duration(j.Seconds))
	default:
		words = append(words, fmt.Sprintf("%s after %s", j.State, units.Duration(j.Seconds)))
	}
	read := bytesRead(j)
	if j.InputBytes > 0 {
		words = append(words, input(j, read))
	}
	if s := speed(read, j.Seconds); s != "" {
		words = append(words, s)
		if j.Parallelism > 0 {
			words = append(words, fmt.Sprintf("%s per core on %s", speed(read, j.Seconds*float64(j.Parallelism)), units.Plural(j.Parallelism, "core")))
		}
	}
	if j.CPUSeconds > 0 {
		words = append(words, "CPU time "+units.Duration(j.CPUSeconds))
	}
	if j.PeakMemoryBytes > 0 {
		words = append(words, "peak memory "+units.Bytes(j.PeakMemoryBytes))
	}
	return strings.Join(words, ", ")
}

// input says how much was read, and how large the input is if that differs: a job may not have got to its end, may skip parts of
// files, read them twice, or decompress them.
func input(j *report.Job, read int64) string {
	size, files := units.Bytes(j.InputBytes), "files"
	if j.InputFiles > 0 {
		files = units.Plural(exact(int64(j.InputFiles)), "file")
	}
	switch {
	case read == 0:
		return fmt.Sprintf("input %s in %s", size, files)
	case units.Bytes(read) == size:
		return fmt.Sprintf("read %s from %s", size, files)
	}
	return fmt.Sprintf("read %s from %s of %s", units.Bytes(read), files, size)
}

// quarantined returns the line about records that failed.
func quarantined(j *report.Job) string {
	var lost []string
	add := func(n int64, noun string) {
		if n > 0 {
			lost = append(lost, units.Plural(exact(n), noun))
		}
	}
	add(j.Lost.Files, "file")
	add(j.Lost.FileParts, "partial file")
	if j.Lost.FileBytes > 0 {
		lost = []string{fmt.Sprintf("%s (%s lost)", strings.Join(lost, " and "), units.Bytes(j.Lost.FileBytes))}
	}
	if j.Lost.Groups > 0 {
		groups, values := units.Plural(exact(j.Lost.Groups), "group"), units.Plural(exact(j.Lost.GroupRecords), "value")
		lost = append(lost, fmt.Sprintf("%s (%s lost)", groups, values))
	}
	add(j.FailedRecords-j.Lost.Files-j.Lost.FileParts-j.Lost.Groups, "record")
	text := "quarantined " + strings.Join(lost, " and ")
	if j.Lost.LongRecords > 0 {
		text += fmt.Sprintf(" (%d longer than --max-line, with %s)", j.Lost.LongRecords, units.Bytes(j.Lost.LongBytes))
	}
	text += " because functions failed on them or they could not be read"
	if j.Quarantine != "" {
		text += ": see " + terminal.Line(j.Quarantine)
	}
	return text
}

// failure returns the lines of an error, which may contain a stack trace.
func failure(text string) string {
	var b strings.Builder
	before := "error: "
	for l := range strings.Lines(strings.TrimSpace(text)) {
		l = terminal.Line(strings.ReplaceAll(strings.TrimRight(l, " \t\r\n"), "\t", "    "))
		b.WriteString(strings.TrimRight(before+l, " ") + "\n")
		before = "  "
	}
	return b.String()
}

func outputTable(outputs []report.Output) []*column {
	table := []*column{{}, {right: true}, {right: true}, {right: true}}
	for _, o := range outputs {
		rows := units.Plural(units.Count(o.Rows), "row")
		addRow(table, o.Path, units.Plural(o.Parts, "part"), rows, units.Bytes(o.Bytes))
	}
	return table
}

func writeEarlierOutputs(w io.Writer, outputs []report.EarlierOutput) {
	if len(outputs) == 0 {
		return
	}
	table := []*column{{}, {right: true}, {right: true}}
	for _, o := range outputs {
		quarantined := ""
		if o.Quarantined > 0 {
			quarantined = units.Count(o.Quarantined) + " quarantined"
		}
		addRow(table, o.Path, units.Plural(units.Count(o.Rows), "row"), quarantined)
	}
	fmt.Fprint(w, "\npublished by an earlier try\n")
	writeTable(w, "  ", table)
}
