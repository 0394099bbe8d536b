package render

import (
	"strings"

	"fletch/internal/base/text/terminal"
)

// color is a colour of text, as the parameter of a terminal's SGR sequence.
type color string

const (
	plainText color = ""
	busy      color = "36" // cyan
	complete  color = "32" // green
	faint     color = "2"
)

// style says how to write on a display.
type style struct {
	color bool
	glyphs
}

// glyphs are the symbols in a display's character set.
type glyphs struct {
	ascii                        bool
	arrow, more                  string // between operators; in place of omitted text
	open, full, head, rest, shut string // parts of a bar; head follows full
}

var (
	unicodeGlyphs = glyphs{arrow: " → ", more: "…", full: "━", head: "╾", rest: "─"}
	asciiGlyphs   = glyphs{ascii: true, arrow: " -> ", more: "...", open: "[", full: "=", head: "-", rest: " ", shut: "]"}
)

func newStyle(d Display) style {
	if d.Unicode {
		return style{d.Color, unicodeGlyphs}
	}
	return style{d.Color, asciiGlyphs}
}

// text returns a user's text in a form that the display can show.
func (g glyphs) text(t string) string {
	t = terminal.Line(t)
	if !g.ascii {
		return t
	}
	return strings.Map(func(r rune) rune {
		if r > '~' {
			return '?'
		}
		return r
	}, strings.NewReplacer("→", "->", "…", "...").Replace(t))
}

// shorten fits a stage's name into n columns. It first leaves out operators after the first one, then the end.
func (g glyphs) shorten(name string, n int) string {
	if columns(name) <= n {
		return name
	}
	operators := strings.Split(name, g.arrow)
	for from := 2; from <= len(operators); from++ {
		s := strings.Join(append([]string{operators[0], g.more}, operators[from:]...), g.arrow)
		if columns(s) <= n {
			return s
		}
	}
	return clip(name, n, g.more)
}

// bar returns the full and the empty part of a bar with n columns. Both are empty if there is no room.
func (g glyphs) bar(share float64, n int) (full, rest string) {
	if n -= len(g.open) + len(g.shut); n <= 0 {
		return "", ""
	}
	half := int(share * float64(2*n)) // a head is half a column
	full = g.open + strings.Repeat(g.full, half/2)
	left := n - half/2
	if half%2 == 1 {
		full += g.head
		left--
	}
	return full, strings.Repeat(g.rest, left) + g.shut
}

// line is one line of a frame. It never becomes wider than room.
type line struct {
	color bool
	text  strings.Builder
	width int
	room  int
}

func (st style) line(columns int) *line { return &line{color: st.color, room: columns} }

// add appends as much of a text as fits.
func (l *line) add(c color, text string) {
	text = clip(text, l.room-l.width, "")
	l.width += columns(text)
	if c == plainText || !l.color || text == "" {
		l.text.WriteString(text)
		return
	}
	l.text.WriteString("\x1b[" + string(c) + "m" + text + "\x1b[0m")
}
