package journal

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"

	"fletch/internal/base/text/truncate"
)

// LogLine is a line that the job's code logged or printed.
type LogLine struct {
	At      int64  `json:"at"`
	Worker  string `json:"worker,omitempty"`
	Attempt string `json:"attempt,omitempty"`
	Level   string `json:"level"` // as slog names it; stdout or stderr for what was printed
	Text    string `json:"text"`
	// Message and Attrs are the parts of Text, if it was logged with slog: see logtext.Record.
	Message string          `json:"message,omitempty"`
	Attrs   json.RawMessage `json:"attrs,omitempty"`
}

const (
	// MaxLogBytes is how much of a job's log a journal keeps.
	MaxLogBytes = 4 << 20
	maxLogText  = 64 << 10 // as workers keep
	maxLogPart  = 16 << 10 // of the message and of the attributes; likewise
)

// Log appends a line of the job's log to dst.
func Log(dst []byte, l LogLine) []byte {
	l.Text = truncate.Marked(l.Text, maxLogText, " …")
	l.Message = truncate.Marked(l.Message, maxLogPart, " …")
	if len(l.Attrs) > maxLogPart || !json.Valid(l.Attrs) {
		l.Attrs = nil
	}
	return line(dst, struct {
		Event string `json:"event"`
		LogLine
	}{"log", l})
}

// ReadLogs calls see with each line that Log has written.
func ReadLogs(r io.Reader, see func(LogLine) error) error {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, 16*maxLogText) // escapes take more room than the text
	for lines.Scan() {
		var l LogLine
		if err := json.Unmarshal(lines.Bytes(), &l); err != nil {
			return fmt.Errorf("read a stored log: %w", err)
		}
		if err := see(l); err != nil {
			return err
		}
	}
	return lines.Err()
}
