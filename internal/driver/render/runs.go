package render

import (
	"cmp"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"fletch/internal/base/text/terminal"
	"fletch/internal/base/text/units"
	"fletch/report"
)

// RunTable writes a line for each run, with its rows in each output, and then what is pending or not yet read.
func RunTable(w io.Writer, all report.Runs) {
	if len(all.Runs) == 0 {
		fmt.Fprintf(w, "no runs of job %s were found\n", terminal.Line(all.Job))
	} else {
		writeTable(w, "", runColumns(&all))
	}
	separator := "\n"
	for i := range all.Runs {
		for _, note := range all.Runs[i].Notes {
			fmt.Fprintf(w, "%s%s\n", separator, terminal.Line(all.Runs[i].RunID+": "+note))
			separator = ""
		}
	}
	if all.Unread != nil {
		writeUnread(w, all.Unread)
	}
}

func runColumns(all *report.Runs) []*column {
	table := []*column{{title: "RUN"}, {title: "JOB"}, {title: "SUBMITTED"}, {title: "STATE"}}
	for _, title := range append(shortNames(all.Outputs), "QUARANTINED") {
		table = append(table, &column{title: terminal.Line(title), right: true})
	}
	hasOthers := slices.ContainsFunc(all.Runs, func(r report.Run) bool { return r.Job != all.Job })
	for i := range all.Runs {
		r := &all.Runs[i]
		job, quarantined := "", ""
		if hasOthers {
			job = r.Job
		}
		if r.Quarantined > 0 {
			quarantined = exact(r.Quarantined)
		}
		rows := make([]string, len(all.Outputs))
		for k := range min(len(rows), len(r.Outputs)) {
			rows[k] = outputCell(&r.Outputs[k])
		}
		head := []string{r.RunID, job, localTime(r.Submitted), string(r.State)}
		addRow(table, slices.Concat(head, rows, []string{quarantined})...)
	}
	return table
}

// shortNames returns the last element of each path, with as many parents as it takes to tell it from the others.
func shortNames(paths []string) []string {
	names := make([]string, len(paths))
	for i, full := range paths {
		dir, name := path.Split(strings.TrimRight(full, "/"))
		isNamesake := func(other string) bool { return other != full && strings.HasSuffix("/"+other, "/"+name) }
		for dir != "" && slices.ContainsFunc(paths, isNamesake) {
			dir, _ = path.Split(strings.TrimSuffix(dir, "/"))
			name = full[len(dir):]
		}
		names[i] = name
	}
	return names
}

func outputCell(o *report.RunOutput) string {
	switch {
	case o.State == report.OutputUnused:
		return "-"
	case o.Rows == nil:
		return string(o.State)
	case o.State == report.OutputPublished:
		return exact(*o.Rows)
	}
	return exact(*o.Rows) + " " + string(o.State)
}

func localTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.Local().Format(time.DateTime)
}

// shownUnread is how many of the unread files are named.
const shownUnread = 10

func writeUnread(w io.Writer, u *report.Unread) {
	switch {
	case u.Error != "":
		fmt.Fprintf(w, "\nthe next run would stop: %s\n", terminal.Line(unwrapped(u.Error)))
	case len(u.Files)+len(u.Ranges) == 0:
		fmt.Fprint(w, "\nno new input was found\n")
	default:
		fmt.Fprint(w, "\nnot yet read\n")
		writeInputs(w, u.Files[:min(len(u.Files), shownUnread)], u.Ranges)
		if more := len(u.Files) - shownUnread; more > 0 {
			fmt.Fprintf(w, "  and %s, which --json lists\n", units.Plural(more, "more file"))
		}
	}
}

// RunDetails writes each run with its inputs and its files.
func RunDetails(w io.Writer, all report.Runs) {
	for i := range all.Runs {
		if i > 0 {
			fmt.Fprintln(w)
		}
		writeRun(w, &all.Runs[i])
	}
}

func writeRun(w io.Writer, r *report.Run) {
	fmt.Fprintf(w, "run %s of job %s: %s\n", terminal.Line(r.RunID), terminal.Line(r.Job), r.State)
	if !r.Submitted.IsZero() {
		fmt.Fprintf(w, "submitted %s\n", localTime(r.Submitted))
	}
	if !r.Repaired.IsZero() {
		fmt.Fprintf(w, "repaired  %s\n", localTime(r.Repaired))
	}
	if r.Quarantined > 0 {
		fmt.Fprintf(w, "quarantined %s\n", units.Plural(exact(r.Quarantined), "record"))
	}
	for _, note := range r.Notes {
		fmt.Fprintln(w, terminal.Line(note))
	}
	if len(r.Inputs)+len(r.Ranges) > 0 {
		fmt.Fprint(w, "\ninputs\n")
		writeInputs(w, r.Inputs, r.Ranges)
	}
	table := []*column{{}, {right: true}, {}}
	for _, o := range r.Outputs {
		rows := ""
		if o.Rows != nil {
			rows = units.Plural(exact(*o.Rows), "row")
		}
		addRow(table, o.Path, rows, string(o.State))
		for _, f := range o.Files {
			addRow(table, "  "+f.Name, units.Plural(exact(f.Rows), "row"), "")
		}
	}
	fmt.Fprint(w, "\noutputs\n")
	writeTable(w, "  ", table)
}

func writeInputs(w io.Writer, files []report.RunInput, ranges []report.RunRange) {
	for _, r := range ranges {
		text := fmt.Sprintf("%s from %.100s to %.100s", r.Source, cmp.Or(r.From, "its beginning"), r.To)
		fmt.Fprintf(w, "  %s\n", terminal.Line(text))
	}
	table := []*column{{}, {right: true}, {}, {}, {}}
	for _, in := range files {
		use, names := "", ""
		if in.Use != "" {
			use = in.Use + ", not read"
		}
		if len(in.OtherNames) > 0 {
			names = "also seen as " + strings.Join(in.OtherNames, ", ")
		}
		addRow(table, in.Name, sizeIfAny(in.Bytes), in.Version, use, names)
	}
	writeTable(w, "  ", table)
}
