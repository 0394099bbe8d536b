package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

// TestManuals checks that each command has a manual page that describes its subcommands and flags, and that nothing else has one.
func TestManuals(t *testing.T) {
	dir := t.TempDir()
	if code := run([]string{"fletch", "man", dir}, io.Discard, os.Stderr); code != 0 {
		t.Fatalf("exit code %d", code)
	}
	want := 0
	var check func(title string, c *cli.Command)
	check = func(title string, c *cli.Command) {
		want++
		page, err := os.ReadFile(filepath.Join(dir, title+".1"))
		if err != nil {
			t.Error(err)
			return
		}
		text := strings.ReplaceAll(string(page), `\-`, "-")
		has := []string{"\n" + title + " - " + c.Usage + "\n"}
		for _, f := range c.Flags {
			has = append(has, "\n.B --"+f.Names()[0])
		}
		for _, sub := range c.Subcommands {
			if !sub.Hidden {
				has = append(has, "\n.BR "+title+"-"+sub.Name+" (1)\n"+sub.Usage+"\n")
				check(title+"-"+sub.Name, sub)
			}
		}
		for _, part := range has {
			if !strings.Contains(text, part) {
				t.Errorf("the page %s lacks %q\n%s", title, part, text)
			}
		}
	}
	a := app(io.Discard, io.Discard)
	check("fletch", &cli.Command{Usage: a.Usage, Subcommands: a.Commands})
	if pages, err := os.ReadDir(dir); err != nil || len(pages) != want || want < 30 {
		t.Errorf("%d commands have %d pages (%v)", want, len(pages), err)
	}
}

func TestManualParagraphs(t *testing.T) {
	const text = `It reads --input.
'Twice' if C:\ is there.

Example:
  fletch run
.profile is not read.`
	const want = `It reads \-\-input.
\&'Twice' if C:\e is there.
.PP
Example:
.nf
  fletch run
.fi
\&.profile is not read.
.PP
`
	if got := manualParagraphs(text); got != want {
		t.Errorf("got\n%s", got)
	}
}
