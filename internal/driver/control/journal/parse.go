package journal

import (
	"bytes"
	"encoding/json"
	"strconv"
)

// Written is what a master's mark after a batch of lines tells readers.
type Written struct {
	Partial bool `json:"partial"` // lines are missing before it
}

// Parse returns a line as a pointer to an Attempt, Begin, Planned, Round, Again, Key, Note, Written or End. It returns nil for other events, and
// with an error.
func Parse(text []byte) (line any, err error) {
	var is struct {
		Event string `json:"event"`
	}
	if bytes.HasPrefix(text, []byte("[")) {
		a := &Attempt{}
		if !a.parsePlain(text) {
			if err := a.parse(text); err != nil {
				return nil, err
			}
		}
		return a, nil
	}
	if err := json.Unmarshal(text, &is); err != nil {
		return nil, err
	}
	switch is.Event {
	case "job":
		line = &Begin{}
	case "stage":
		line = &Planned{}
	case "round":
		line = &Round{}
	case "again":
		line = &Again{}
	case "key":
		line = &Key{}
	case "note":
		line = &Note{}
	case "written":
		line = &Written{}
	case "end":
		line = &End{}
	default:
		return nil, nil
	}
	if err := json.Unmarshal(text, line); err != nil {
		return nil, err
	}
	restoreFields(line)
	return line, nil
}

// values points to the attempt's fields, in the order of columns.
func (a *Attempt) values() [len(columns)]any {
	return [...]any{
		&a.Stage, &a.Task, &a.Run, &a.Worker, &a.Start, &a.Time, &a.Outcome, &a.Wait, &a.Read, &a.Spill, &a.Write,
		&a.RowsIn, &a.BytesIn, &a.RowsOut, &a.BytesOut, &a.ShuffledBytes, &a.SpilledBytes, &a.PeakBytes, &a.Error, &a.Calls,
		&a.Paused, &a.OperatorTimes,
	}
}

// parse reads the line of an attempt. Later versions may append values.
func (a *Attempt) parse(line []byte) error {
	*a = Attempt{}
	values := a.values()
	return json.Unmarshal(line, new(values[:]))
}

// parsePlain is a faster parse for lines without an error or calls, which nearly all are. It returns false for other lines.
func (a *Attempt) parsePlain(line []byte) bool {
	rest, more := bytes.CutSuffix(line[1:], []byte("]"))
	if !more {
		return false
	}
	for _, value := range a.values() {
		var text []byte
		var err error
		if times, isLast := value.(*map[int]int64); isLast {
			return json.Unmarshal(rest, times) == nil
		}
		text, rest, more = bytes.Cut(rest, []byte(","))
		switch v := value.(type) {
		case *int:
			*v, err = strconv.Atoi(string(text))
		case *int64:
			*v, err = strconv.ParseInt(string(text), 10, 64)
		case *string:
			if len(text) < 2 || text[0] != '"' || text[len(text)-1] != '"' || bytes.ContainsFunc(text[1:len(text)-1], isSpecial) {
				return false
			}
			*v = string(text[1 : len(text)-1])
		default:
			if string(text) != "null" {
				return false
			}
		}
		if err != nil || !more {
			return err == nil
		}
	}
	return false
}

func isSpecial(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }
