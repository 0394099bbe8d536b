package warcio

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
)

// unchunk joins the chunks of a body. It returns the body unchanged if the crawler has joined them already.
func unchunk(body string) (string, error) {
	line, data, complete := strings.Cut(body, "\n")
	size, ok := chunkSize(line)
	if !ok || !complete {
		return body, nil
	}
	joined, rest, err := joinChunks(body)
	wellFormed := err == nil && (rest == "\r\n" || trailer.MatchString(rest))
	if wellFormed || err == nil && endsWithLastChunk(body, rest) || isFlawedChunking(line, size, data, err) {
		return joined, err
	}
	return body, nil
}

// trailer matches what follows the last chunk.
var trailer = regexp.MustCompile(`^([A-Za-z][\w-]*:.*\n)*(\r?\n)+$`)

// endsWithLastChunk reports whether the sizes of chunks have led to a regular last chunk, whatever rest follows it.
// Only in a list of numbers is that likely to be chance.
func endsWithLastChunk(body, rest string) bool {
	chunks := trim(body[:len(body)-len(rest)])
	line, _, _ := strings.Cut(rest, "\n")
	_, number := chunkSize(line)
	return !number && strings.HasSuffix(chunks, "\r\n0")
}

// isFlawedChunking tells chunks that are cut or malformed from a text whose first line happens to be a number.
// size is the number in that line, data follows the line, and err is the error of joinChunks.
func isFlawedChunking(line string, size int, data string, err error) bool {
	crlf := strings.HasSuffix(line, "\r")
	switch {
	case strings.Contains(line, ";") && !strings.Contains(line, "="): // more likely CSV than an extension
		return false
	case size == 0:
		return crlf && trim(data) == ""
	case crlf && strings.HasSuffix(strings.TrimRight(data, "\r\n"), "\r\n0"): // the last chunk
		return true
	case size >= len(data) || data[size:] == "\r": // cut within the first chunk
		return crlf || hasControl(data)
	case !strings.HasPrefix(strings.TrimPrefix(data[size:], "\r"), "\n"):
		return false
	}
	// The first chunk ends with a line. In a list of numbers, that is often chance.
	numbers := strings.Trim(data[:size], "0123456789\r\n") == ""
	if err == nil || errors.Is(err, io.ErrUnexpectedEOF) {
		return crlf && size > 1 || !numbers
	}
	return crlf && !numbers
}

// joinChunks returns the data of all chunks, and what follows the line of the last one.
func joinChunks(body string) (joined, rest string, err error) {
	var out strings.Builder
	for {
		line, data, complete := strings.Cut(body, "\n")
		size, ok := chunkSize(line)
		switch {
		case ok && size == 0:
			return out.String(), data, nil
		case !complete || ok && size > len(data):
			return out.String() + data, "", io.ErrUnexpectedEOF
		case !ok:
			return "", "", fmt.Errorf("%.20q is not the size of a chunk", line)
		}
		out.Grow(len(data))
		out.WriteString(data[:size])
		body = strings.TrimPrefix(strings.TrimPrefix(data[size:], "\r"), "\n")
	}
}

// chunkSize parses the line before a chunk. It ignores extensions.
func chunkSize(line string) (size int, ok bool) {
	line, _, _ = strings.Cut(line, ";")
	n, err := strconv.ParseUint(trim(line), 16, 31)
	return int(n), err == nil
}
