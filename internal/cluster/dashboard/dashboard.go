// Package dashboard is the web page that shows jobs and the cluster. All its assets are embedded, so it works offline and makes no
// requests to other hosts. The page draws a job from its journal (package internal/driver/control/journal), whether a master serves the journal or the page
// carries it: Report makes a single file to send to others. This package is not an API.
package dashboard

import (
	"embed"
	"html/template"
	"regexp"
	"strings"
	"sync"
)

//go:embed assets
var assets embed.FS

// modules are the page's scripts, each after those that it imports.
var modules = []string{
	"text.js", "dom.js", "widgets.js", "journal.js", "calls.js", "loops.js", "joins.js", "layout.js", "viewport.js", "graph.js",
	"timeline.js", "spread.js", "tasks.js", "stack.js", "events.js", "logs.js", "users.js", "job.js", "jobs.js", "curves.js", "workers.js",
	"cluster.js", "session.js", "main.js",
}

var (
	imports = regexp.MustCompile(`(?m)^import \{[^}]*\} from '[^']*';\n`)
	exports = regexp.MustCompile(`(?m)^export `)
)

// script returns the page's scripts as one. The modules use each name once, so they can share a scope.
var script = sync.OnceValue(func() string {
	var all strings.Builder
	all.WriteString("'use strict';\n{\n")
	for _, name := range modules {
		text := exports.ReplaceAllString(imports.ReplaceAllString(asset(name), ""), "")
		all.WriteString(text)
	}
	all.WriteString("}\n")
	return all.String()
})

func asset(name string) string {
	text, err := assets.ReadFile("assets/" + name)
	if err != nil {
		panic(err) // it is in the program
	}
	return string(text)
}

var layout = sync.OnceValue(func() *template.Template { return template.Must(template.New("page").Parse(asset("page.html"))) })

// parts are what differs between the page that a master serves and the one in a file.
type parts struct{ Policy, Style, Navigation, Data, Script template.HTML }

func render(p parts) string {
	var page strings.Builder
	if err := layout().Execute(&page, p); err != nil {
		panic(err) // the layout is in the program, and the parts are texts
	}
	return page.String()
}
