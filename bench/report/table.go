// Package report shows measurements next to their targets.
package report

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
)

// Row is the result of one contestant in one benchmark. A zero number means that the row has no such value.
type Row struct {
	Benchmark  string             `json:"benchmark"`
	Contestant string             `json:"contestant"`
	Peer       bool               `json:"peer,omitempty"`          // the contestant is a program that a user could take instead of Fletch
	Seconds    float64            `json:"seconds,omitempty"`       // median
	Rounds     []float64          `json:"rounds,omitempty"`        // the seconds of each
	Rate       float64            `json:"mb_per_s,omitempty"`      // of input; 1 MB is 10^6 bytes
	CoreRate   float64            `json:"mb_per_s_core,omitempty"` // input per second of CPU time, user and system
	PeakMB     float64            `json:"peak_mb,omitempty"`
	Files      int                `json:"files,omitempty"` // of the result
	OutputMB   float64            `json:"output_mb,omitempty"`
	Speed      map[string]float64 `json:"speed,omitempty"` // by contestant: how many times as fast as that one
	Targets    []Target           `json:"targets,omitempty"`
	Notes      []string           `json:"notes,omitempty"` // additional information, such as a ratio without a target
}

// Target is a value that a row should reach.
type Target struct {
	What  string  `json:"what"` // the condition, such as "peak <= 600 MB"
	Value float64 `json:"value"`
	Met   bool    `json:"met"`
}

// AtMost returns the target that a value must not exceed a bound.
func AtMost(what string, value, bound float64, unit string) Target {
	return Target{What: strings.TrimSpace(fmt.Sprintf("%s <= %g %s", what, bound, unit)), Value: value, Met: value <= bound}
}

// WriteJSON writes the rows as one JSON array.
func WriteJSON(w io.Writer, rows []Row) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(rows)
}

// WriteText writes the rows as an aligned table. The first row of a benchmark has its name.
func WriteText(w io.Writer, rows []Row) error {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	line(table, "BENCHMARK", "CONTESTANT", "MEDIAN", "MB/S", "MB/S/CORE", "PEAK MB", "TARGET", "IS", "")
	benchmark := ""
	for _, r := range rows {
		cells := []string{r.Benchmark, r.Contestant, measure(r), number("%.1f", r.Rate), number("%.1f", r.CoreRate), number("%.0f", r.PeakMB)}
		if r.Benchmark == benchmark {
			cells[0] = ""
		}
		benchmark = r.Benchmark
		remarks := r.remarks()
		if len(remarks) == 0 {
			remarks = [][3]string{{}}
		}
		blank := make([]string, len(cells))
		for _, remark := range remarks {
			line(table, append(cells, remark[:]...)...)
			cells = blank
		}
	}
	if err := table.Flush(); err != nil {
		return err
	}
	for line := range strings.Lines(text.String()) {
		if _, err := fmt.Fprintln(w, strings.TrimRight(line, " \n")); err != nil {
			return err
		}
	}
	return nil
}

// remarks returns the targets with their values and outcomes, and the notes.
func (r *Row) remarks() (remarks [][3]string) {
	for _, t := range r.Targets {
		remarks = append(remarks, [3]string{t.What, threeDigits(t.Value), met(t.Met)})
	}
	for _, note := range r.Notes {
		remarks = append(remarks, [3]string{note})
	}
	return remarks
}

// threeDigits returns a number with at least three significant digits.
func threeDigits(f float64) string {
	decimals := 0
	for least := 100.0; f < least && decimals < 2; least /= 10 {
		decimals++
	}
	return strconv.FormatFloat(f, 'f', decimals, 64)
}

// line writes to a tabwriter, which returns errors from Flush.
func line(table *tabwriter.Writer, cells ...string) {
	fmt.Fprintln(table, strings.Join(cells, "\t"))
}

func measure(r Row) string {
	if r.Seconds >= 1 {
		return number("%.2f s", r.Seconds)
	}
	return threeDigits(r.Seconds*1e3) + " ms"
}

func number(format string, f float64) string {
	if f == 0 {
		return ""
	}
	return fmt.Sprintf(format, f)
}

func met(ok bool) string {
	if ok {
		return "met"
	}
	return "NOT MET"
}
