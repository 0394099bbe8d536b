package main

import (
	"cmp"
	"encoding/json"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/cluster"
	"fletch/cmd/fletch/internal/doctor"
	"fletch/cmd/fletch/internal/inspect"
	"fletch/internal/base/plan"
	"fletch/internal/driver/render"
	"fletch/report"
)

const jsonPage = repository + "/docs/reference/json-output.md"

// jsonHeadings has the page's heading for each struct that a command prints.
var jsonHeadings = map[reflect.Type]string{
	reflect.TypeFor[report.Job]():        "Job",
	reflect.TypeFor[client.Job]():        "Cluster job",
	reflect.TypeFor[report.Output]():     "Output",
	reflect.TypeFor[report.Stage]():      "Stage",
	reflect.TypeFor[plan.Metrics]():      "Metrics",
	reflect.TypeFor[plan.CallCounts]():   "Calls",
	reflect.TypeFor[plan.Skew]():         "Skew",
	reflect.TypeFor[report.Lost]():       "Lost data",
	reflect.TypeFor[report.Loop]():       "Loop",
	reflect.TypeFor[report.Join]():       "Join",
	reflect.TypeFor[report.JoinInput]():  "Join input",
	reflect.TypeFor[report.JoinFilter](): "Join filter",
	reflect.TypeFor[report.Event]():      "Event",
	reflect.TypeFor[report.Advice]():     "Advice",
	reflect.TypeFor[report.TimePart]():   "Time part",
	reflect.TypeFor[detachJSON]():        "Job ID",
	reflect.TypeFor[client.LogLine]():    "Log line",
	reflect.TypeFor[explainJSON]():       "Plan text",
	reflect.TypeFor[render.Plan]():       "Plan",
	reflect.TypeFor[client.Status]():     "Cluster status",
	reflect.TypeFor[client.Master]():     "Master",
	reflect.TypeFor[client.Worker]():     "Worker",
	reflect.TypeFor[report.User]():       "User",
	reflect.TypeFor[report.Holdings]():   "Holdings",
	reflect.TypeFor[report.Quota]():      "Quota",
	reflect.TypeFor[client.Token]():      "Token",
	reflect.TypeFor[client.AuditEntry](): "Audit entry",
	reflect.TypeFor[client.Restored]():   "Restored backup",
	reflect.TypeFor[cluster.Result]():    "Started cluster",
	reflect.TypeFor[cluster.Process]():   "Process",
	reflect.TypeFor[cluster.Ended]():     "Stopped cluster",
	reflect.TypeFor[schemaJSON]():        "Schema",
	reflect.TypeFor[inspect.Field]():     "Column",
	reflect.TypeFor[buildJSON]():         "Plugin",
	reflect.TypeFor[doctor.Finding]():    "Finding",
	reflect.TypeFor[version]():           "Version",

	reflect.TypeFor[report.EarlierOutput]():   "Earlier output",
	reflect.TypeFor[report.Runs]():            "Run list",
	reflect.TypeFor[report.Run]():             "Run",
	reflect.TypeFor[report.RunOutput]():       "Run output",
	reflect.TypeFor[report.RunFile]():         "Run file",
	reflect.TypeFor[report.RunInput]():        "Run input",
	reflect.TypeFor[report.RunRange]():        "Range",
	reflect.TypeFor[report.Unread]():          "Unread input",
	reflect.TypeFor[report.Abandoned]():       "Abandoned run",
	reflect.TypeFor[report.AbandonedOutput](): "Abandoned output",
}

// jsonLeaves names the types that encode themselves, and those for which the page refers to the source.
var jsonLeaves = map[reflect.Type]string{
	reflect.TypeFor[time.Time]():       "time",
	reflect.TypeFor[client.Labels]():   "array of string",
	reflect.TypeFor[plan.Graph]():      "object",
	reflect.TypeFor[json.RawMessage](): "object",
	reflect.TypeFor[plan.Stage]():      "object",
}

func TestJSONPageListsCommands(t *testing.T) {
	var inCode, onPage []string
	visitCommands(app(io.Discard, io.Discard).Commands, "", func(name string, c *cli.Command) {
		if slices.ContainsFunc(c.Flags, func(f cli.Flag) bool { return f.Names()[0] == "json" }) {
			inCode = append(inCode, code(name))
		}
	})
	for _, row := range jsonTables(t)["Commands"] {
		onPage = append(onPage, strings.Split(row[0], ", ")...)
	}
	compareWithJSONPage(t, inCode, onPage)
}

// jsonField is the part of a row that follows from the Go type. The name and the type are Markdown.
type jsonField struct {
	heading, name, typ string
	mayBeAbsent        bool
}

func TestJSONPageListsFields(t *testing.T) {
	var inCode, onPage []jsonField
	for typ, heading := range jsonHeadings {
		inCode = append(inCode, jsonFields(t, heading, typ)...)
	}
	tables := jsonTables(t)
	delete(tables, "Commands")
	for heading, rows := range tables {
		for _, row := range rows {
			if len(row) < 3 || row[2] == "" {
				t.Fatalf("%s: %s needs a type and a meaning", heading, row[0])
			}
			onPage = append(onPage, jsonField{heading, row[0], row[1], len(row) > 3 && row[3] != ""})
		}
	}
	compareWithJSONPage(t, inCode, onPage)
}

// jsonFields returns the fields that a struct encodes, except those of an embedded struct with its own heading.
func jsonFields(t *testing.T, heading string, typ reflect.Type) (fields []jsonField) {
	for f := range typ.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && name == "":
			if jsonHeadings[f.Type] == "" {
				fields = append(fields, jsonFields(t, heading, f.Type)...)
			}
		case f.IsExported() && name != "-":
			fields = append(fields, jsonField{heading, code(cmp.Or(name, f.Name)), jsonType(t, f.Type), strings.Contains(options, "omit")})
		}
	}
	return fields
}

// jsonType returns a type as the page writes it.
func jsonType(t *testing.T, typ reflect.Type) string {
	switch zero, kind := reflect.Zero(typ), typ.Kind(); {
	case jsonLeaves[typ] != "":
		return jsonLeaves[typ]
	case jsonHeadings[typ] != "":
		name := strings.ToLower(jsonHeadings[typ])
		return "[" + name + "](#" + strings.ReplaceAll(name, " ", "-") + ")"
	case kind == reflect.Pointer:
		return jsonType(t, typ.Elem())
	case kind == reflect.Slice:
		return "array of " + jsonType(t, typ.Elem())
	case kind == reflect.Map:
		return "object of " + jsonType(t, typ.Elem())
	case kind == reflect.String:
		return "string"
	case kind == reflect.Bool:
		return "boolean"
	case zero.CanInt(), zero.CanUint():
		return "integer"
	case zero.CanFloat():
		return "number"
	}
	t.Errorf("describe %v in %s, and add it to jsonHeadings", typ, jsonPage)
	return typ.String()
}

// jsonTables returns the cells of the page's tables by heading, without the header rows.
func jsonTables(t *testing.T) map[string][][]string {
	page, err := os.ReadFile(jsonPage)
	if err != nil {
		t.Fatal(err)
	}
	tables, heading := map[string][][]string{}, ""
	for line := range strings.SplitSeq(string(page), "\n") {
		if strings.HasPrefix(line, "##") {
			heading = strings.TrimLeft(line, "# ")
		}
		if strings.HasPrefix(line, "| `") {
			cells := strings.Split(strings.Trim(line, "|"), "|")
			for i := range cells {
				cells[i] = strings.TrimSpace(cells[i])
			}
			tables[heading] = append(tables[heading], cells)
		}
	}
	return tables
}

func compareWithJSONPage[T comparable](t *testing.T, inCode, onPage []T) {
	t.Helper()
	for _, item := range inCode {
		if !slices.Contains(onPage, item) {
			t.Errorf("%s lacks %+v", jsonPage, item)
		}
	}
	for _, item := range onPage {
		if !slices.Contains(inCode, item) {
			t.Errorf("%s lists %+v, which the code does not have", jsonPage, item)
		}
	}
}
