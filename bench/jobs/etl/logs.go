package main

import (
	"errors"
	"regexp"
	"strconv"
	"time"

	"fletch/engine"
	"fletch/format/textio"
)

var logLine = regexp.MustCompile(`^(\S+) \S+ \S+ \[([^\]]+)\] "(\S+) (\S+) [^"]*" (\d+) (\d+) "([^"]*)" "([^"]*)"$`)

type request struct {
	IP              string
	TS              time.Time
	Method, Path    string
	Status, Bytes   int64
	Referrer, Agent string
}

// parseLogs parses a web server's log, and skips the lines that are not requests.
func parseLogs(in inputs) engine.Dataset[request] {
	lines := textio.Read(in.job, in.dir+"/access.log")
	return engine.Process(lines, func(t *engine.Task, line string, emit func(request)) error {
		m := logLine.FindStringSubmatch(line)
		if m == nil {
			t.Add("other lines", 1)
			return nil
		}
		ts, timeErr := time.Parse("02/Jan/2006:15:04:05 -0700", m[2])
		status, statusErr := strconv.ParseInt(m[5], 10, 64)
		bytes, bytesErr := strconv.ParseInt(m[6], 10, 64)
		if err := errors.Join(timeErr, statusErr, bytesErr); err != nil {
			return err
		}
		emit(request{m[1], ts, m[3], m[4], status, bytes, m[7], m[8]})
		return nil
	})
}
