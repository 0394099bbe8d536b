package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/urfave/cli/v2"

	"fletch"
)

// manCommand writes the manual pages that are installed with fletch. It is hidden, because only make install calls it.
func manCommand() *cli.Command {
	return withHelp(&cli.Command{
		Name: "man", Usage: "write the manual pages to a directory", ArgsUsage: "DIR", Hidden: true,
		Action: func(c *cli.Context) error {
			if c.NArg() != 1 {
				return usagef("fletch man: name the directory of the manual pages")
			}
			all := &cli.Command{Name: c.App.Name, Usage: c.App.Usage, ArgsUsage: "COMMAND [flags]", Description: c.App.Description, Subcommands: c.App.Commands}
			return writeManuals(c.Args().First(), nil, all)
		},
	})
}

// manual is the page of a command. It says what the command's help says.
type manual struct {
	words []string // that call the command
	*cli.Command
}

// writeManuals writes the pages of a command, which belongs to the group that parents call, and of its subcommands.
func writeManuals(dir string, parents []string, c *cli.Command) error {
	page := manual{append(parents[:len(parents):len(parents)], c.Name), c}
	var text bytes.Buffer
	if err := manualTemplate.Execute(&text, page); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, page.Title()+".1"), text.Bytes(), 0o644); err != nil {
		return err
	}
	for _, sub := range c.VisibleCommands() {
		if err := writeManuals(dir, page.words, sub); err != nil {
			return err
		}
	}
	return nil
}

// Title returns the name of the page, such as fletch-job-status.
func (m manual) Title() string { return strings.Join(m.words, "-") }

// Call returns what a user types, such as fletch job status.
func (m manual) Call() string { return strings.Join(m.words, " ") }

// Arguments returns what follows the call.
func (m manual) Arguments() string {
	if m.ArgsUsage == "" && len(m.Subcommands) > 0 {
		return "COMMAND [flags]"
	}
	return m.ArgsUsage
}

// Options returns the flags, each with its description.
func (m manual) Options() (options [][2]string) {
	for _, f := range append(m.Flags[:len(m.Flags):len(m.Flags)], cli.HelpFlag) {
		name, usage, _ := strings.Cut(f.String(), "\t")
		options = append(options, [2]string{name, usage})
	}
	return options
}

// manualTemplate makes a page in the language of man, in which a line that begins with a dot is an instruction.
var manualTemplate = template.Must(template.New("manual").Funcs(template.FuncMap{"text": manualText, "paragraphs": manualParagraphs}).Parse(
	`.TH {{.Title}} 1 "" "Fletch ` + fletch.Version + `"
.SH NAME
{{text .Title}} \- {{text .Usage}}
.SH SYNOPSIS
.B {{text .Call}}
{{text .Arguments}}
{{with .Description}}.SH DESCRIPTION
{{paragraphs .}}{{end -}}
{{$title := .Title}}{{with .VisibleCommands}}.SH COMMANDS
{{range .}}.TP
.BR {{text $title}}\-{{text .Name}} (1)
{{text .Usage}}
{{end}}{{end}}.SH OPTIONS
{{range .Options}}.TP
.B {{text (index . 0)}}
{{text (index . 1)}}
{{end}}`))

// manualText returns a line of text without characters that are instructions.
func manualText(line string) string {
	line = strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace(line)
	if strings.HasPrefix(line, ".") || strings.HasPrefix(line, "'") {
		return `\&` + line
	}
	return line
}

// manualParagraphs returns a description. Lines that are aligned with spaces stay as they are, and the others are filled.
func manualParagraphs(text string) string {
	var page strings.Builder
	aligned := false
	for line := range strings.SplitSeq(text+"\n", "\n") {
		if now := strings.Contains(line, "  "); now != aligned {
			aligned = now
			fmt.Fprintln(&page, map[bool]string{true: ".nf", false: ".fi"}[aligned])
		}
		if line == "" {
			line = ".PP"
		} else {
			line = manualText(line)
		}
		fmt.Fprintln(&page, line)
	}
	return page.String()
}
