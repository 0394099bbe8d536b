package render

import (
	"cmp"
	"os"
	"strings"

	"golang.org/x/term"
)

// Display describes where progress is shown. The zero Display is a plain file with ASCII text.
type Display struct {
	// Size returns the columns and rows of a terminal. It is called before every write, because windows change. It is
	// nil if the display is not a terminal that can be redrawn.
	Size func() (columns, rows int)
	// Color allows colours on a terminal.
	Color bool
	// Unicode allows characters beyond ASCII.
	Unicode bool
}

// DisplayOf describes f, based on f itself and on the variables TERM, NO_COLOR, LC_ALL, LC_CTYPE and LANG.
func DisplayOf(f *os.File) Display {
	d := environment(os.Getenv)
	if fd := int(f.Fd()); os.Getenv("TERM") != "dumb" && os.Getenv("TERM") != "" && term.IsTerminal(fd) {
		d.Size = func() (columns, rows int) {
			columns, rows, err := term.GetSize(fd)
			if err != nil || columns <= 0 || rows <= 0 {
				return 80, 24
			}
			return columns, rows
		}
	}
	return d
}

func environment(get func(string) string) Display {
	locale := strings.ToLower(cmp.Or(get("LC_ALL"), get("LC_CTYPE"), get("LANG")))
	return Display{
		Color:   get("NO_COLOR") == "",
		Unicode: strings.Contains(locale, "utf-8") || strings.Contains(locale, "utf8"),
	}
}
