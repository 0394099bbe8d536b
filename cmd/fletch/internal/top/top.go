// Package top draws a cluster and its jobs as text, for a terminal that is redrawn every second. This package is not an API.
package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"fletch/client"
	"fletch/internal/base/text/terminal"
	"fletch/internal/base/text/units"
	"fletch/internal/driver/render"
	"fletch/report"
)

// View is what a cluster does at one moment. Jobs that have not ended have their stages.
type View struct {
	Status client.Status
	Jobs   []client.Job // the latest first
}

// Lines describes the view within the given columns and rows: the cluster, its workers, the active jobs, and the ended jobs.
func (v View) Lines(columns, rows int) []string {
	jobs := v.jobs()
	const others = 4 // the cluster, the header of the workers, and two empty rows
	lines := append([]string{v.cluster(), ""}, v.workers(max(rows-others-len(jobs), rows/3, 1))...)
	lines = append(append(lines, ""), jobs...)
	for i, line := range lines {
		lines[i] = clip(line, columns)
	}
	return lines[:min(len(lines), rows)]
}

func (v View) cluster() string {
	s := &v.Status
	slots, running, reachable := 0, 0, 0
	for _, w := range s.Workers {
		slots += w.Slots
		running += w.Running
	}
	for _, m := range s.Masters {
		if m.Reachable {
			reachable++
		}
	}
	return fmt.Sprintf("cluster %s: %d of %d masters, %d workers, %d of %d slots busy", terminal.Line(s.Cluster), reachable, len(s.Masters), len(s.Workers), running, slots)
}

// workers describes the workers in up to most rows below the header. If some are left out, those that are not ready come first.
func (v View) workers(most int) []string {
	shown, more := v.Status.Workers, []string(nil)
	if len(shown) > most {
		ready := func(w client.Worker) bool { return w.State == "ready" }
		troubled := slices.DeleteFunc(slices.Clone(shown), ready)
		more = []string{fmt.Sprintf("and %d more workers", len(shown)-(most-1))}
		shown = append(troubled, slices.DeleteFunc(slices.Clone(shown), func(w client.Worker) bool { return !ready(w) })...)[:most-1]
	}
	rows := [][]string{{"WORKER", "STATE", "BUSY", "MEMORY", "DISK FREE"}}
	for _, w := range shown {
		rows = append(rows, []string{
			w.ID, w.StateText(), fmt.Sprintf("%s %d/%d", bar(w.Running, w.Slots), w.Running, w.Slots),
			fmt.Sprintf("%s of %s", size(w.ResidentBytes, units.Memory), size(w.MemoryBytes, units.Memory)), size(w.DiskFreeBytes, units.Bytes),
		})
	}
	return append(table(rows), more...)
}

func (v View) jobs() []string {
	if len(v.Jobs) == 0 {
		return []string{"there are no jobs yet"}
	}
	rows := [][]string{{"JOB", "STATE", "DONE", "TIME", "TASKS", "AT WORK ON", "USER"}}
	sorted := slices.Clone(v.Jobs)
	slices.SortStableFunc(sorted, func(a, b client.Job) int { return cmp.Compare(rank(&a), rank(&b)) })
	for i := range sorted {
		j := &sorted[i]
		tasks, done, at := 0, 0, ""
		percents := 0 // each stage counts the same, as in the dashboard: later ones have no tasks yet
		for _, s := range j.Stages {
			tasks += s.Tasks
			done += s.Completed
			percents += 100 * s.Completed / max(s.Tasks, 1)
			if s.Running > 0 {
				at = fmt.Sprintf("stage %d: %s", s.ID, s.Name)
			}
		}
		share, count := "", ""
		if tasks > 0 {
			share, count = bar(percents, 100*len(j.Stages)), fmt.Sprintf("%d/%d", done, tasks)
		}
		if answered, ok := render.CallShare(&j.Job); ok {
			share = fmt.Sprintf("%s %d%%", bar(int(100*answered), 100), int(100*answered))
		}
		if at == "" {
			firstLine, _, _ := strings.Cut(j.Error, "\n")
			at = cmp.Or(j.Waits, firstLine)
		}
		rows = append(rows, []string{j.ID, string(j.State), share, formatSeconds(j.Seconds), count, clip(terminal.Line(at), 50), j.User})
	}
	return table(rows)
}

// formatSeconds formats the duration of a job, with a fraction only if it is short.
func formatSeconds(seconds float64) string {
	unit := time.Second
	if seconds < 10 {
		unit /= 10
	}
	return time.Duration(seconds * float64(time.Second)).Round(unit).String()
}

// rank puts jobs that have not ended first.
func rank(j *client.Job) int {
	if j.State == report.Running || j.State == report.Waiting {
		return 0
	}
	return 1
}

// bar shows a share in ten columns.
func bar(part, of int) string {
	const width = 10
	n := width * min(part, of) / max(of, 1)
	return "[" + strings.Repeat("=", n) + strings.Repeat(" ", width-n) + "]"
}

// size formats a size, or returns a dash if it is unknown.
func size(bytes int64, format func(int64) string) string {
	if bytes <= 0 {
		return "-"
	}
	return format(bytes)
}

// table aligns columns.
func table(rows [][]string) []string {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			row[i] = terminal.Line(cell)
			widths[i] = max(widths[i], utf8.RuneCountInString(row[i]))
		}
	}
	lines := make([]string, len(rows))
	for r, row := range rows {
		for i, cell := range row {
			lines[r] += cell + strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell)+2)
		}
		lines[r] = strings.TrimRight(lines[r], " ")
	}
	return lines
}

func clip(s string, columns int) string {
	if runes := []rune(s); len(runes) > columns {
		return string(runes[:max(columns-1, 0)]) + "…"
	}
	return s
}
