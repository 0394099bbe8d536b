package content

import "bytes"

// Multiline reports whether the records of a JSON text are not its lines: it is one array, or its first line leaves a value
// open or has several objects. If it is true of a head, it is true of every longer one.
func Multiline(head []byte) bool {
	head = bytes.TrimLeft(bytes.TrimPrefix(head, []byte(Mark)), " \t\r\n")
	line, _, more := bytes.Cut(head, []byte{'\n'})
	line = bytes.TrimRight(line, " \t\r")
	if len(line) == 0 || line[0] != '{' {
		return len(line) > 0 && line[0] == '['
	}
	return more && bytes.IndexByte([]byte("{[,"), line[len(line)-1]) >= 0 || concatenated(line)
}

// concatenated reports whether another object follows the one that a line begins with.
func concatenated(line []byte) bool {
	depth, quoted := 0, false
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '"':
			quoted = !quoted
		case quoted && c == '\\':
			i++
		case quoted:
		case c == '{':
			depth++
		case c == '}':
			if depth--; depth == 0 {
				return bytes.HasPrefix(bytes.TrimLeft(line[i+1:], " \t,"), []byte("{"))
			}
		}
	}
	return false
}
