package jobflags_test

import (
	"flag"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/jobflags"
)

// flagsOf returns the flags of a command in /work. It has the form "ARGUMENTS | JOB", where the job is a list of
// KIND=TEXT. With the kind parse, the job's flags are known, and the text lists those that take a value.
func flagsOf(t *testing.T, command string) plan.Flags {
	t.Helper()
	args, job, _ := strings.Cut(command, "|")
	g := &plan.Graph{}
	var ignored []string
	var set *flag.FlagSet
	for word := range strings.FieldsSeq(job) {
		var n plan.Node
		switch kind, text, _ := strings.Cut(word, "="); kind {
		case "new", "read":
			n.Source = &plan.Input{Patterns: strings.Split(text, "+"), OnlyNew: kind == "new"}
		case "log":
			n.Source = &plan.Input{OnlyNew: true}
			n.Connector = &plan.Connector{Name: text}
		case "write":
			n.Sink = &plan.Location{Path: text}
		case "table":
			n.Sink = &plan.Location{Path: text, Table: true}
			n.Connector = &plan.Connector{Name: text}
		case "db":
			n.Sink = &plan.Location{Path: "table sales"}
			n.Connector = &plan.Connector{Address: plan.AddressOf(text)}
		case "saved":
			n.Calls = &plan.Calls{Saved: text}
		case "ignore":
			ignored = append(ignored, text)
		case "parse":
			set = flag.NewFlagSet("job", flag.ContinueOnError)
			set.Bool("v", false, "")
			for name := range strings.SplitSeq(text, ",") {
				set.String(name, "", "")
			}
		default:
			t.Fatalf("unknown kind %q", kind)
		}
		g.Nodes = append(g.Nodes, n)
	}
	line := jobflags.Watch(strings.Fields(args), func(args []string) {
		if set != nil {
			jobflags.Parsed(set, args)
		}
	})
	return line.Flags(g, ignored, "/work")
}

func TestEqualCommands(t *testing.T) {
	for name, commands := range map[string][]string{
		"syntax":  {"-a 1 -b 2", "--a 1 --b 2", "--b=2 -a=1", "-a 1 -b 2 --"},
		"switch":  {"--v --a 1", "--a 1 -v", "--v=true --a 1"},
		"numbers": {"--min -5", "--min=-5"},
		"inbox": {
			"--in in | new=in", "--in ./in | new=./in", "--in in/ | new=in/", "--in /work/in | new=/work/in",
			"--in file:///work/in | new=file:///work/in", "--in ../moved | new=../moved", "--in in | new=in/*/*.json",
			"--in in/{a,b}/* | new=in/{a,b}/*", "--in in/day=2 | new=in/day=2", "--in in | new=in/a+in/b new=in/c",
			"--in s3://b/in?endpoint=http://h:1 | new=s3://b/in?endpoint=http://h:1", "--in s3://b | new=s3://b/in",
		},
		"outputs": {
			"--out a | write=a", "--out ./a/ | write=./a/", "--out lake | write=lake/a write=lake/b",
			"--out a,b | write=a table=b", "--out a --out b | write=a write=b", "--out . | write=a",
			"--out s3://b/lake?region=x | write=s3://b/lake/a?region=x",
		},
		"defaults": {
			"--a 1 | new=in parse=a,in", "--a 1 --in in | new=in parse=a,in", "--a 1 --out b | new=in write=b parse=a,out",
		},
		"kinds": {"dir:lake | write=lake", "dir:./lake | write=./lake", "dir:a dir:b | write=a write=b"},
		"database": {
			"--db pg://h/d | db=pg://h/d", "--db pg://me:new@h:1/d?ssl=no | db=pg://me:new@h:1/d?ssl=no",
			"--db host=h | db=host=h",
		},
		"password":          {"--db pg://me@h/d", "--db pg://me:old@h/d", "--db pg://me:n:e@w@h/d"},
		"password flag":     {"--a 1", "--a 1 --password x", "--a 1 --db-password=y"},
		"password in a DSN": {"--db host=h;password=x", "--db host=h;password=y"},
		"lookup": {
			"--with c.csv | new=in read=c.csv", "--with ./c.csv | new=in read=./c.csv",
			"--with file:///work/c.csv | new=in read=file:///work/c.csv",
		},
		"two inputs":    {"a,b | new=a new=b", "./a,b/ | new=./a new=b/"},
		"load":          {"--in in | read=in/*", "--in ./in/ | read=./in//*"},
		"store":         {"s3://b/c | read=s3://b/c", "s3://b/c/?region=x | read=s3://b/c/?region=x"},
		"saved results": {"--saved s | saved=s", "--saved ./s | saved=./s"},
		"ignored": {
			"--a 1 | ignore=at", "--at 1 --a 1 | ignore=at", "--a 1 --at=2 | ignore=--at",
			"--a 1 --at 3 | ignore=at parse=a,at", "--at -x --a 1 | ignore=at parse=a,at",
		},
		"ignored switch":      {"eu | ignore=v", "--v eu | ignore=v", "--v -- eu | ignore=v"},
		"ignored after one":   {"--v | ignore=at", "--v -at=1 | ignore=at"},
		"ignored positionals": {"| ignore=", "a b | ignore="},
		"known syntax":        {"--v -a -x | parse=a", "--a=-x -v | parse=a"},
	} {
		for _, command := range commands[1:] {
			if got, want := flagsOf(t, command), flagsOf(t, commands[0]); !maps.Equal(got, want) {
				t.Errorf("%s: %q has the flags %v, and %q has %v", name, command, got, commands[0], want)
			}
		}
	}
}

// TestDifferentCommands compares the two commands in which X is eu and Y is us, or the reverse.
func TestDifferentCommands(t *testing.T) {
	for command, changed := range map[string]string{
		"--region X | new=in write=out":                 "region",
		"--region X | new=data/X new=shared":            "region",
		"--region X | new=X new=shared":                 "region",
		"--region X | new=X+shared":                     "region",
		"--region X | new=X log=events":                 "region",
		"--region X | new=in read=X":                    "region",
		"--region X | new=in saved=X/saved":             "region",
		"--in X | read=X write=out":                     "in",
		"--in in,X | new=in":                            "in",
		"--in X=in | new=in":                            "in",
		"--in s3://b/in?a=1,X | new=s3://b/in?a=1":      "in",
		"--with https://h/c?r=X | read=https://h/c?r=X": "with",
		"--with s3://b/c?X | read=s3://b/c?X":           "with",
		"--db pg://h/d,X | db=pg://h/d":                 "db",
		"--db pg://X:secret@h/d":                        "db",
		"--to http://h:1,X@h":                           "to",
		"--a X --a Y":                                   "a",
		"--min -1X --max -1Y":                           "max min",
		"--sort -X --then -Y":                           "sort then",
		"-sort -X -then -Y | parse=sort,then":           "sort then",
		"X:out | write=out":                             "",
		"X:a Y:b | write=a write=b":                     "",
		"--v X":                                         "v",
		"--v X | ignore=v":                              "",
		"--v X out | ignore=v write=out":                "",
		"-- --a=X | ignore=a":                           "",
		"--" + strings.Repeat("X", plan.MaxFlagName):    "",
	} {
		a := flagsOf(t, strings.NewReplacer("X", "eu", "Y", "us").Replace(command))
		b := flagsOf(t, strings.NewReplacer("X", "us", "Y", "eu").Replace(command))
		if got := a.ChangedSince(b); !slices.Equal(got, strings.Split(changed, " ")) {
			t.Errorf("%q: the flags %q differ, want %q", command, got, changed)
		}
	}
}

func TestOutputsComeAndGo(t *testing.T) {
	both := flagsOf(t, "--v dir:a delta:b | write=a table=b")
	for command, same := range map[string]bool{
		"--v dir:a | write=a":                              true,
		"--v delta:b | table=b":                            true,
		"--v dir:a delta:b pg:c | write=a table=b table=c": true,
		"--v dir:a pg:b | write=a table=b":                 false,
		"--v a | write=a":                                  false,
		"dir:a | write=a":                                  false,
	} {
		if changed := flagsOf(t, command).ChangedSince(both); same != (len(changed) == 0) {
			t.Errorf("%q: the flags %q differ", command, changed)
		}
	}
}

func TestKeys(t *testing.T) {
	flags := flagsOf(t, "--in in --empty= --v out | new=in write=out ignore=at")
	if got := slices.Sorted(maps.Keys(flags)); !slices.Equal(got, []string{"at", "empty", "in", "v"}) {
		t.Errorf("the flags are %q", got)
	}
	isDigest := regexp.MustCompile(`^[0-9a-f]{8}$`).MatchString
	if flags["at"] != plan.IgnoredFlag || !isDigest(flags["in"]) || flags["in"] == flags["empty"] {
		t.Errorf("the flags are %v", flags)
	}
}
