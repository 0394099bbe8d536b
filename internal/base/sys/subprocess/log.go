package subprocess

import (
	"bytes"
	"log/slog"
	"strings"
)

// These limits apply to the standard error of one process.
const (
	maxLoggedLines = 1000
	maxLoggedBytes = 2000 // of a line
	tailLines      = 15   // in an error
	tailBytes      = 3000
)

// Log takes the standard error of a program.
type Log struct {
	To    *slog.Logger
	line  []byte
	lines int
	last  []string
}

// Add logs the lines that data completes.
func (l *Log) Add(data []byte) {
	for line := range bytes.Lines(data) {
		l.line = append(l.line, line[:min(len(line), maxLoggedBytes-len(l.line))]...)
		if line[len(line)-1] == '\n' {
			l.Flush()
		}
	}
}

// Flush ends the current line.
func (l *Log) Flush() {
	text := strings.ToValidUTF8(strings.TrimRight(string(l.line), "\r\n"), "\uFFFD")
	if l.line = l.line[:0]; text == "" {
		return
	}
	l.last = append(l.last[max(0, len(l.last)+1-tailLines):], text)
	if l.lines++; l.lines <= maxLoggedLines {
		l.To.Info(text)
	} else if l.lines == maxLoggedLines+1 {
		l.To.Warn("the rest of the program's standard error is not logged", "lines", maxLoggedLines)
	}
}

// Tail returns the last lines, as the end of an error message.
func (l *Log) Tail() (text string) {
	for i := len(l.last) - 1; i >= 0 && len(text) < tailBytes; i-- {
		text = "\n  " + l.last[i] + text
	}
	if text == "" {
		return ""
	}
	return "; its standard error ends with:" + text
}
