package runsim

import (
	"regexp"
	"strings"
	"testing"

	"fletch/test/runsim/internal/script"
)

// way is a piece of advice, and the events that follow it. These may refer to its groups.
type way struct{ advice, events string }

const (
	redoOne  = `redo the run (\S+) \(--id \S+ --redo\)`
	rebuilds = `rebuild the outputs \(--id NEW --rebuild\)`
	adopts   = `once with --adopt`
	rereads  = `once with --reread`
)

// stops has stories whose last command stops, with the ways out that are exact in them.
var stops = []struct {
	story string
	ways  []way
}{
	// Files.
	{"dir db; run; correct; night; run", []way{
		{redoOne, "redo id=$1"}, {"restore it", "undo"}, {rebuilds, "rebuild"},
	}},
	{"unnamed table; run; grow; run", []way{{redoOne, "redo id=$1"}}},
	{"store; run; withdraw; night; run", []way{{redoOne, "redo id=$1"}}},
	{"dir; run; touch; night; run", []way{{adopts, "run adopt"}}},
	{"dir; run; reuse; night; run", []way{{rereads, "run reread"}}},
	{"db; run; copy; night; run", []way{{"if the outputs have these rows, run the job " + adopts, "run adopt"}}},
	{"db; run; copy longer; night; run", []way{{"deliver only the new rows", "undo; arrive"}}},
	{"dir; copy; run", []way{{"move one of the two away", "undo"}}},
	{"table; run; gzip; night; run", []way{{adopts, "run adopt"}}},
	{"remote-input dir; run; archive; night; run", []way{{adopts, "run adopt"}}},
	{"daily dir; run; copy; run", []way{{adopts, "run adopt"}}},
	{"dated equal dir; run; night; run", []way{
		{`add engine.AllowEqualFiles\(`, "declare"}, {rereads, "run reread; declare"},
	}},
	{"daily lookup db; run; night; run", []way{{`add engine.AllowRereading\(`, "declare"}}},
	{"dir; add-output dir inside; run", []way{{"write elsewhere", "undo"}}},

	// Jobs and arguments.
	{"dir; run; argument; night; run", []way{{adopts, "run adopt"}, {`add job.IgnoreFlags\("tag"\)`, "declare"}}},
	{"dir; select; run; select; night; run", []way{{rebuilds, "rebuild"}}},
	{"dir; run; select; run", []way{{"repeat the command as it was", "undo"}}},
	{"table; run; rename; night; run", []way{{"under another name, run it " + adopts, "run adopt"}}},
	{"table; run; sibling", []way{{"makes other rows, run it " + rereads, "sibling reread"}}},
	{"table; load; night; run", []way{{"if the outputs have these rows, run the job " + adopts, "run adopt"}}},
	{"table; run; night; refresh; night; run", []way{{rebuilds, "rebuild"}, {adopts, "run adopt"}}},

	// Outputs.
	{"dir; run; night; run; add-output db; night; run", []way{
		{`redo the runs (\S+), (\S+) \(--id NAME --redo\)`, "redo id=$1; redo id=$2"},
		{rebuilds, "rebuild"}, {"remove that output from the job", "drop-output db"},
	}},
	{"dir table; run; drop-output table; night; run; restart-output; night; run", []way{{redoOne, "redo id=$1"}}},
	{"daily dir db; run kill=2+0; abandon; night; run", []way{{redoOne, "redo id=$1"}}},
	{"dir db; run; deploy; redo kill=2+0; abandon; night; run", []way{{redoOne, "redo id=$1"}}},
	{"dated dir db; run; backup db; night; run; restore db; night; run", []way{{redoOne, "redo id=$1"}}},
	{"dated table; run; night; run; rollback table; night; run", []way{{redoOne, "redo id=$1"}}},
	{"daily table; run; night; run; rollback table; night; run", []way{{redoOne, "redo id=$1"}}},

	// Unfinished runs.
	{"dir db; run kill=2+0; remove db; correct; run; run", []way{
		{"restore the input", "undo"}, {`redo the run \(--id (\S+) --redo\)`, "redo id=$1"},
	}},
	{"dir db; run; refresh named kill=1+0; night; run", []way{{`runs abandon --id (\w+)`, "abandon id=$1"}}},
	{"db; run; night; run kill=1+0; refresh named", []way{{"repeat its command as it was", "run"}}},
	{"daily upsert db; run bug; night; run; run yesterday", []way{{`runs abandon --id (\w+)`, "abandon id=$1"}}},
	{"dir db; run; redo reject; night; run", []way{{`repeat it \(--id (\S+) --redo\)`, "redo id=$1"}}},

	// Repairs.
	{"table; run; optimize table; redo", []way{{rebuilds, "rebuild"}}},
	{"dir; run; compact dir; redo", []way{{rebuilds, "rebuild"}}},
	{"dir; run; night; run; expire; rebuild", []way{{"add --adopt, which gives up", "rebuild adopt"}}},
	{"table; run; insert table; rebuild", []way{{"--adopt", "rebuild adopt"}}},

	// Downstream jobs.
	{"dir; run; downstream; deploy; redo; downstream", []way{{redoOne, "redo downstream id=$1"}}},
	{"table; run; downstream; deploy; redo; downstream", []way{{`redo the run (\S+)`, "redo downstream id=$1"}}},
	{"dir; run; downstream; rebuild; downstream", []way{{rebuilds, "rebuild downstream"}}},
	{"dir; run; downstream; night; run; compact dir; downstream", []way{{rebuilds, "rebuild downstream"}}},
	{"table; run; downstream; rebuild; downstream", []way{{rebuilds, "rebuild downstream"}}},
}

func parseStory(story string) script.Script {
	return script.Parse(strings.ReplaceAll(story, ";", "\n"))
}

// TestAdvice does what each stop says. The pipeline must then go on with the right rows, and without further help.
func TestAdvice(t *testing.T) {
	for _, stop := range stops {
		for _, way := range stop.ways {
			t.Run(stop.story+"/"+way.events, func(t *testing.T) {
				story := parseStory("pipeline " + stop.story + " stops")
				message := newPlayer(t).begin(story).lastStop
				advice := regexp.MustCompile(way.advice)
				match := advice.FindStringSubmatchIndex(message)
				if match == nil {
					t.Fatalf("the stop lacks the advice %q: %s", way.advice, message)
				}
				for _, e := range parseStory(string(advice.ExpandString(nil, way.events, message, match))) {
					if verbs[e.Verb()].starts {
						e = append(e, "succeeds")
					}
					story = append(story, e)
				}
				if r := playScript(t, story); r.violation != nil || len(r.remedied) > 0 {
					t.Errorf("the violation is %v, and the user has also needed %v", r.violation, r.remedied)
				}
			})
		}
	}
}
