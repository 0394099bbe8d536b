package lead

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// answer returns how a step ends on a worker, or nil if it hangs.
type answer func(*api.Step) *api.AttemptEnded

// performed ends every step well. Each source has two splits.
func performed(s *api.Step) *api.AttemptEnded {
	result := &api.StepResult{Staged: s.GetKind() == api.Step_BEGIN}
	if s.GetKind() <= api.Step_PLAN {
		result.Listing = api.ListingOf(plan.Listing{Splits: map[int][]plan.Split{0: {{Opaque: []string{s.GetKind().String()}}, {}}}, Found: map[int]plan.Found{0: {Files: 2}}})
	}
	return &api.AttemptEnded{Result: &api.Result{Step: result}}
}

func hangs(*api.Step) *api.AttemptEnded { return nil }

func fails(text string, result *api.StepResult) answer {
	return func(*api.Step) *api.AttemptEnded {
		return &api.AttemptEnded{Error: api.ErrorOf(fault.WithClass(fault.Permanent, errors.New(text))), Result: &api.Result{Step: result}}
	}
}

func unseen(*api.Step) *api.AttemptEnded {
	return &api.AttemptEnded{Result: &api.Result{Step: &api.StepResult{Missing: true}}}
}

// at answers the steps of one kind in turn, and repeats the last answer. Other steps end well.
func at(kind api.Step_Kind, answers ...answer) answer {
	return func(s *api.Step) *api.AttemptEnded {
		if s.GetKind() != kind {
			return performed(s)
		}
		next := answers[0]
		answers = answers[min(1, len(answers)-1):]
		return next(s)
	}
}

// workers connects a worker for each answer, each on its own machine.
func (w *world) workers(answers ...answer) (peers []*peer) {
	for i, a := range answers {
		id := fmt.Sprint("w", i+1)
		peers = append(peers, w.connect(&api.Hello{Id: id, Slots: 2, Mounts: id}))
		peers[i].answer = a
	}
	return peers
}

// offer submits job a as a client does. The result is "waiting" until there is an answer.
func (w *world) offer(graph *plan.Graph) (result *string) {
	result = new("waiting")
	w.leader.Submit(w.now, state.Submit{ID: "a", Graph: graph}, func(_ []string, err error) { *result = fmt.Sprint(err) })
	w.settle()
	return result
}

func (w *world) wantSteps(want string) {
	w.t.Helper()
	if have := strings.Join(w.steps, ", "); have != want {
		w.t.Errorf("the steps are %q, want %q", have, want)
	}
	w.steps = nil
}

func TestListAtSubmission(t *testing.T) {
	missing := fails("in does not exist", &api.StepResult{Missing: true})
	for _, test := range []struct {
		answers       []answer
		result, steps string
	}{
		{[]answer{performed}, "<nil>", "LIST w1, BEGIN w1"},
		{[]answer{at(api.Step_LIST, missing), performed}, "<nil>", "LIST w1, LIST w2, BEGIN w2, VERIFY w1"},
		{[]answer{missing, missing}, "in does not exist", "LIST w1, LIST w2"},
		{[]answer{missing, fails("damaged", &api.StepResult{}), missing}, "damaged", "LIST w1, LIST w2, LIST w3"},
		{[]answer{fails("out exists", &api.StepResult{Conclusive: true}), performed}, "out exists", "LIST w1"},
	} {
		w := newWorld(t)
		peers := w.workers(test.answers...)
		if result := *w.offer(graphOf("a")); result != test.result || (w.job("a") != nil) != (result == "<nil>") {
			t.Errorf("the answer is %q, want %q; the job is %v", result, test.result, w.job("a"))
		}
		if w.wantSteps(test.steps); w.job("a") == nil && !slices.Equal(peers[0].let, []string{"a"}) {
			t.Errorf("the worker has released %v", peers[0].let)
		}
	}
}

func TestSubmitWithoutWorkers(t *testing.T) {
	w := newWorld(t)
	if result := *w.offer(graphOf("a")); result != "<nil>" || !w.job("a").Unlisted || !strings.Contains(w.leader.Waits("a"), "no worker is connected") {
		t.Fatalf("the answer is %q, and the job waits for %q", result, w.leader.Waits("a"))
	}
	w.lead()
	w.finishAll(w.connect(&api.Hello{Id: "w1", Slots: 1}))
	if w.wantSucceeded("a"); w.job("a").Graph.Nodes[0].Source.Found.Files != 2 {
		t.Error("the job does not know its files")
	}
}

// TestSlowPlan checks that a job is added while its connector still plans, and gets that very plan.
func TestSlowPlan(t *testing.T) {
	w := newWorld(t)
	one := w.workers(at(api.Step_LIST, hangs))[0]
	result := w.offer(connectors())
	if w.pass(slowAfter); *result != "<nil>" || !w.job("a").Unlisted || w.leader.Waits("a") != "" {
		t.Fatalf("the answer is %q", *result)
	}
	one.end(performed)
	w.wantSteps("LIST w1, BEGIN w1")
	w.finishAll(one)
	w.wantSucceeded("a")
}

func TestWithdrawnSubmission(t *testing.T) {
	w := newWorld(t)
	one := w.workers(hangs)[0]
	withdraw := w.leader.Submit(w.now, state.Submit{ID: "a", Graph: graphOf("a")}, func([]string, error) { t.Error("it is answered") })
	w.settle()
	withdraw(w.now)
	one.end(performed)
	if w.job("a") != nil || !slices.Equal(one.let, []string{"a"}) {
		t.Errorf("the job is %v, and the worker has released %v", w.job("a"), one.let)
	}
}

// TestTickAfterSubmission checks deadlines between the answer to a submission and the next Advance.
func TestTickAfterSubmission(t *testing.T) {
	w := newWorld(t)
	one := w.workers(performed)[0]
	submit := state.Submit{ID: "a", Graph: graphOf("a"), Settings: state.Settings{Deadline: time.Minute}}
	w.leader.Submit(w.now, submit, func([]string, error) { w.leader.Tick(w.now) })
	w.settle()
	w.finishAll(one)
	w.wantSucceeded("a")
}

// TestStagedOnAnotherDisk has workers that see no staging directory of others.
func TestStagedOnAnotherDisk(t *testing.T) {
	for _, test := range []struct {
		answers []answer
		steps   string
		warns   bool
	}{
		{[]answer{performed, at(api.Step_VERIFY, unseen), performed}, "BEGIN w1, VERIFY w2, VERIFY w3", false},
		{[]answer{performed, at(api.Step_VERIFY, unseen), at(api.Step_VERIFY, unseen, performed)}, "BEGIN w1, VERIFY w2, VERIFY w3, CLEAN_UP w1, BEGIN w2, VERIFY w3", false},
		{[]answer{performed, at(api.Step_VERIFY, unseen)}, "BEGIN w1, VERIFY w2", true},
	} {
		w := newWorld(t)
		w.workers(test.answers...)
		w.submit("a", 1, state.Settings{})
		w.wantSteps(test.steps)
		if j := w.job("a"); j.Status != state.Running || strings.Contains(fmt.Sprint(j.Events), "no other worker sees") != test.warns {
			t.Errorf("after %s the job is %s, with %v", test.steps, j.Status, j.Events)
		}
	}
}

func TestCommitOutcomes(t *testing.T) {
	published := func(p api.StepResult_Published, temporary bool) answer {
		return fails("<"+p.String()+">", &api.StepResult{Published: p, Temporary: temporary})
	}
	leftovers, partly, maybe := published(api.StepResult_LEFTOVERS, true), published(api.StepResult_PARTLY, true), published(api.StepResult_MAYBE, true)
	refused := published(api.StepResult_NO, false)
	crashes := func(*api.Step) *api.AttemptEnded {
		return &api.AttemptEnded{Error: api.ErrorOf(fault.WithClass(fault.User, errors.New("the executor died")))}
	}
	for name, test := range map[string]struct {
		answers     []answer
		says        string // the error; empty if the job succeeds
		least, most time.Duration
	}{
		"an outage":                {[]answer{maybe, maybe, maybe, performed}, "", 0, time.Minute},
		"a long outage":            {[]answer{maybe}, "<MAYBE>", commitPatience, commitPatience + 2*time.Minute},
		"leftovers":                {[]answer{leftovers}, "", missingPatience, 5 * time.Minute},
		"leftovers, then doubt":    {[]answer{leftovers, maybe}, "", missingPatience, 5 * time.Minute},
		"published, then refused":  {[]answer{partly, refused}, "may have published more, but at least <PARTLY>; the last try: <NO>", 0, time.Minute},
		"published, then complete": {[]answer{partly, performed}, "", 0, time.Minute},
		"no answer":                {[]answer{hangs}, "may be published: before you run the job again, check whether _SUCCESS there contains a", longTry, 2 * longTry},
		"crashes":                  {[]answer{crashes}, "may be published", 0, time.Minute},
		"refused":                  {[]answer{refused}, "<NO>", 0, time.Second},
		"removed":                  {[]answer{fails("gone", &api.StepResult{Temporary: true, Missing: true})}, "gone", missingPatience, 5 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			one, began := w.workers(at(api.Step_COMMIT, test.answers...))[0], w.now
			w.submit("a", 1, state.Settings{})
			for w.finishAll(one); !w.job("a").Status.Ended() && w.now.Sub(began) <= test.most; {
				w.pass(time.Second)
			}
			j, took := w.job("a"), w.now.Sub(began)
			if (j.Status == state.Succeeded) != (test.says == "") || !strings.Contains(fmt.Sprint(j.Err()), test.says) || took < test.least || took > test.most {
				t.Errorf("after %v the job is %s: %v", took, j.Status, j.Err())
			}
		})
	}
}

func connectors() *plan.Graph {
	g := graphOf("a")
	g.Nodes[0].Source, g.Nodes[0].Connector, g.Nodes[2].Connector = &plan.Input{}, &plan.Connector{Name: "in"}, &plan.Connector{Name: "out"}
	return g
}

// TestHangingCommit checks that only a commit of files is started beside another one.
func TestHangingCommit(t *testing.T) {
	for graph, want := range map[*plan.Graph]string{graphOf("a"): "COMMIT w1, COMMIT w2, CLEAN_UP w2", connectors(): "COMMIT w1, RELEASE w1"} {
		w := newWorld(t)
		peers := w.workers(at(api.Step_COMMIT, hangs), performed)
		w.offer(graph)
		w.steps, w.leader.jobs["a"].home = nil, w.leader.workers["w1"]
		w.finishAll(peers...)
		w.pass(2 * hedgeAfter)
		w.wantSteps(want)
	}
}

// TestRepeatedCommit checks that a commit says whether an earlier one may have had its effect.
func TestRepeatedCommit(t *testing.T) {
	w := newWorld(t)
	var repeated []bool
	note := func(s *api.Step) *api.AttemptEnded { repeated = append(repeated, s.GetRepeated()); return nil }
	peers := w.workers(at(api.Step_COMMIT, note))
	w.offer(connectors())
	w.finishAll(peers...)
	peers[0].leave()
	w.workers(note)
	w.pass(time.Second)
	w.lead()
	w.perform = note
	w.connect(&api.Hello{Id: "w1", Slots: 1})
	if !slices.Equal(repeated, []bool{false, true, true}) {
		t.Errorf("the commits were repeated: %v", repeated)
	}
}

func TestCancelWithoutWorkers(t *testing.T) {
	w := newWorld(t)
	w.environment = state.Environment{Variables: []string{"A=1"}}
	one := w.workers(performed)[0]
	w.submit("a", 1, state.Settings{})
	one.leave()
	w.cancel("a")
	if j := w.job("a"); j.Status != state.Cancelled || !j.Leftovers || j.Environment.IsZero() || w.leader.Cleaning("a") {
		t.Fatalf("the job is %+v", j)
	}
	w.lead()
	w.steps, w.perform = nil, at(api.Step_CLEAN_UP, unseen)
	w.introduce(&api.Hello{Id: "w2", Slots: 1, Mounts: "lacking"})
	w.introduce(&api.Hello{Id: "w3", Slots: 1, Mounts: "lacking"})
	w.introduce(&api.Hello{Id: "w4", Slots: 1, Mounts: "other"}).answer = performed
	w.settle()
	if w.wantSteps("CLEAN_UP w2, CLEAN_UP w4"); w.job("a").Leftovers || !w.job("a").Environment.IsZero() {
		t.Errorf("the job is %+v", w.job("a"))
	}
}

// TestCleanUpComesLast cancels jobs while something runs that may still stage.
func TestCleanUpComesLast(t *testing.T) {
	w := newWorld(t)
	one := w.workers(at(api.Step_BEGIN, hangs))[0]
	w.submit("a", 1, state.Settings{})
	w.cancel("a")
	w.wantSteps("BEGIN w1")
	one.end(performed)
	w.wantSteps("CLEAN_UP w1")

	w = newWorld(t)
	one = w.workers(performed)[0]
	w.offer(connectors())
	w.cancel("a")
	if w.wantSteps("LIST w1, BEGIN w1"); len(one.stopped) != 2 {
		t.Errorf("the attempts %v were stopped", one.stopped)
	}
	one.finish(1, &api.Error{Class: uint32(fault.Cancelled)})
	w.wantSteps("")
	w.pass(stopTimeout)
	w.wantSteps("CLEAN_UP w1")
}

// TestListWaitsForCleanUp submits a job while the checkpoint directory is being removed for one that has succeeded.
func TestListWaitsForCleanUp(t *testing.T) {
	for _, ends := range []bool{true, false} {
		w := newWorld(t)
		one := w.workers(at(api.Step_CLEAN_UP, hangs))[0]
		first, second := graphOf("a"), graphOf("a")
		first.Checkpoints, first.Earlier = &plan.Checkpoints{Dir: "/c"}, &plan.Earlier{}
		if _, err := w.machine.Apply(planlog.New().Submit(state.Submit{ID: "first", Graph: first, Splits: map[int][]plan.Split{0: {{}}}, At: w.now})); err != nil {
			t.Fatal(err)
		}
		w.settle()
		w.finishAll(one)
		w.wantSteps("BEGIN w1, COMMIT w1, CLEAN_UP w1")
		second.Checkpoints, one.answer = &plan.Checkpoints{Dir: "/c", Resume: true}, hangs
		w.offer(second)
		if w.wantSteps(""); ends {
			one.end(performed)
		} else {
			w.pass(directoryWait + time.Second)
		}
		w.wantSteps("LIST w1")
	}
}

// TestNewLeaderWaitsForWorkers lets a worker without the mount connect first, while another one still writes for a cancelled job.
func TestNewLeaderWaitsForWorkers(t *testing.T) {
	w := newWorld(t)
	peers := w.workers(performed, performed)
	w.offer(connectors())
	running := []string{peers[0].started[0].GetAttempt(), "a_begin_1.9", "a_commit_1.9"}
	if _, err := w.machine.Apply(state.Cancel{Job: "a", At: w.now}); err != nil {
		t.Fatal(err)
	}
	w.lead()
	w.steps = nil
	w.connect(&api.Hello{Id: "w2", Slots: 2, Epoch: peers[1].epoch, Mounts: "w2"})
	w.submit("b", 1, state.Settings{})
	w.wantSteps("")
	one := w.connect(&api.Hello{Id: "w1", Slots: 2, Epoch: peers[0].epoch, Mounts: "w1", Running: running, Jobs: []string{"a"}})
	if w.wantSteps("BEGIN w2, VERIFY w1"); !slices.Equal(one.stopped, []string{running[1], running[0]}) {
		t.Errorf("%v were stopped", one.stopped)
	}
	one.say(&api.Heartbeat{Ended: []*api.AttemptEnded{{Attempt: running[0], Epoch: one.epoch, Error: &api.Error{Class: uint32(fault.Cancelled)}}}})
	w.settle()
	if len(w.steps) == 0 || w.job("a").Leftovers {
		t.Errorf("the job has leftovers after %v", w.steps)
	}
}

func TestJobsProgramPerformsItsSteps(t *testing.T) {
	w, program := newWorld(t), strings.Repeat("b", 64)
	one := w.connect(&api.Hello{Id: "w1", Slots: 1})
	code := state.Code{Plugin: strings.Repeat("a", 64), Program: program, Protocol: api.Protocol}
	w.leader.Submit(w.now, state.Submit{ID: "a", Graph: graphOf("a"), Code: code}, func([]string, error) {})
	w.settle()
	w.finishAll(one)
	if w.wantSucceeded("a"); !slices.Equal(slices.Compact(one.programs), []string{program}) {
		t.Errorf("the programs are %q", one.programs)
	}
}

func TestOneWorkerFetchesAJobWithAWrongInput(t *testing.T) {
	w, missing, program := newWorld(t), fails("in does not exist", &api.StepResult{Missing: true}), strings.Repeat("b", 64)
	peers := w.workers(missing, missing, missing)
	w.leader.Submit(w.now, state.Submit{ID: "a", Graph: graphOf("a"), Code: state.Code{Program: program, Protocol: api.Protocol}}, func([]string, error) {})
	w.settle()
	if got := slices.Concat(peers[0].programs, peers[1].programs, peers[2].programs); !slices.Equal(got, []string{program, "", ""}) {
		t.Errorf("the programs are %q", got)
	}
}

// TestListingThatAsksTheJobsCode checks that each try of such a listing runs in the job's program.
func TestListingThatAsksTheJobsCode(t *testing.T) {
	database, incremental := graphOf("a"), graphOf("a")
	database.Nodes[2].Connector = &plan.Connector{Name: "out", State: true}
	incremental.Nodes[0].Source.OnlyNew = true
	code := state.Code{Program: strings.Repeat("b", 64), Protocol: api.Protocol}
	for name, graph := range map[string]*plan.Graph{"database": database, "incremental": incremental} {
		w, missing := newWorld(t), fails("in does not exist", &api.StepResult{Missing: true})
		peers := w.workers(missing, missing)
		w.leader.Submit(w.now, state.Submit{ID: "a", Graph: graph, Code: code}, func([]string, error) {})
		w.settle()
		got := slices.Concat(peers[0].programs, peers[1].programs)
		if !slices.Equal(got, []string{code.Program, code.Program}) {
			t.Errorf("%s: the programs are %q", name, got)
		}
	}
}

// TestOutputAloneNeedsListing checks that a job without inputs is listed too, because its commit needs an entry.
func TestOutputAloneNeedsListing(t *testing.T) {
	w, graph := newWorld(t), graphOf("a")
	graph.Nodes[0].Source = &plan.Input{Items: 10}
	if result := *w.offer(graph); result != "<nil>" || !w.job("a").Unlisted {
		t.Errorf("the answer is %q, and the job is %v", result, w.job("a"))
	}
}

func TestReplan(t *testing.T) {
	lost := api.ErrorOf(plan.ErrLost)
	w := newWorld(t)
	one := w.workers(at(api.Step_PLAN, hangs))[0]
	w.offer(connectors())
	one.finish(2, lost)
	if w.wantSteps("LIST w1, BEGIN w1, PLAN w1"); len(one.started) > 0 {
		t.Errorf("%d attempts have started with the lost plan", len(one.started))
	}
	one.end(performed)
	if j := w.job("a"); j.Replans != 1 || w.failures("a") > 0 || len(one.started) != 2 || string(one.started[0].GetTask().GetSplit().GetOpaque()[0]) != "PLAN" {
		t.Fatalf("after %d plans and %d failures, these attempts run: %v", j.Replans, w.failures("a"), one.started)
	}
	one.answer = at(api.Step_PLAN, fails("the table is gone", &api.StepResult{Conclusive: true}))
	if one.finish(1, lost); !strings.Contains(fmt.Sprint(w.job("a").Err()), "could not be made again: the table is gone") {
		t.Errorf("the job is %s: %v", w.job("a").Status, w.job("a").Err())
	}
}
