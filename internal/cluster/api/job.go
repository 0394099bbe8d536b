package api

import (
	"time"

	"fletch/report"
)

// JobOf returns the message for a job's report. It does not set the user, the time of submission and the class of the
// error.
func JobOf(j *report.Job) *Job {
	m := &Job{
		Id:              j.ID,
		Name:            Text(j.Name),
		RunId:           Text(j.RunID),
		Repair:          Text(j.Repair),
		EarlierOutputs:  Each(j.EarlierOutputs, earlierOutputOf),
		State:           string(j.State),
		Counters:        CountersOf(j.Counters),
		Error:           Text(j.Error),
		Stopped:         j.Stopped,
		Seconds:         j.Seconds,
		CpuSeconds:      j.CPUSeconds,
		InputBytes:      j.InputBytes,
		InputFiles:      int64(j.InputFiles),
		LeftOut:         int64(j.LeftOut),
		LeftOutExample:  Text(j.LeftOutExample),
		PeakMemoryBytes: j.PeakMemoryBytes,
		Parallelism:     narrow(j.Parallelism),
		FailedRecords:   j.FailedRecords,
		Quarantine:      Text(j.Quarantine),
		Lost:            lostOf(j.Lost),
		Waits:           Text(j.Waits),
		Checkpoints:     Text(j.Checkpoints),
		Priority:        int32(j.Priority),
		Notes:           Each(j.Notes, Text),
		Warnings:        Each(j.Warnings, Text),
		Stages:          EachAt(j.Stages, jobStageOf),
		Joins:           EachAt(j.Joins, jobJoinOf),
	}
	for _, a := range j.Advice {
		m.Advice = append(m.Advice, &JobAdvice{Kind: Text(a.Kind), Text: Text(a.Text), Stage: narrow(a.Stage), Seconds: a.Seconds})
	}
	for _, p := range j.WallTime {
		m.WallTime = append(m.WallTime, &JobTimePart{Kind: Text(p.Kind), Text: Text(p.Text), Seconds: p.Seconds})
	}
	for _, l := range j.Loops {
		m.Loops = append(m.Loops, &JobLoop{Name: Text(l.Name), Stages: narrowAll(l.Stages), Rounds: narrow(l.Rounds), MaxRounds: narrow(l.MaxRounds), Ended: l.Ended, Converged: l.Converged})
	}
	for _, e := range j.Events {
		m.Events = append(m.Events, &JobEvent{TimeUnixNanos: e.Time.UnixNano(), Text: Text(e.Text)})
	}
	for _, o := range j.Outputs {
		m.Outputs = append(m.Outputs, &JobOutput{Path: Text(o.Path), Parts: int64(o.Parts), Rows: o.Rows, Bytes: o.Bytes})
	}
	return m
}

// Report returns the job's report in a message.
func (m *Job) Report() (*report.Job, error) {
	c := &checker{message: "Job"}
	if !c.present(m != nil) || !c.count("stages", len(m.GetStages()), maxNodes) || !c.count("outputs", len(m.GetOutputs()), maxNodes) ||
		!c.count("events", len(m.GetEvents()), maxNodes) || !c.count("joins", len(m.GetJoins()), maxNodes) {
		return nil, c.err
	}
	j := &report.Job{
		ID:              m.GetId(),
		Name:            m.GetName(),
		RunID:           m.GetRunId(),
		Repair:          m.GetRepair(),
		EarlierOutputs:  Each(m.GetEarlierOutputs(), c.earlierOutput),
		State:           c.state(m.GetState()),
		Error:           m.GetError(),
		Stopped:         m.GetStopped(),
		Seconds:         c.seconds(m.GetSeconds()),
		CPUSeconds:      c.seconds(m.GetCpuSeconds()),
		InputBytes:      c.size("its input", m.GetInputBytes()),
		InputFiles:      int(c.size("its input's files", m.GetInputFiles())),
		LeftOut:         int(c.size("what was left out", m.GetLeftOut())),
		LeftOutExample:  m.GetLeftOutExample(),
		PeakMemoryBytes: c.size("its memory", m.GetPeakMemoryBytes()),
		Parallelism:     int(c.size("its parallelism", int64(m.GetParallelism()))),
		FailedRecords:   c.size("its failed records", m.GetFailedRecords()),
		Quarantine:      m.GetQuarantine(),
		Lost:            c.lost(m.GetLost()),
		Waits:           m.GetWaits(),
		Checkpoints:     m.GetCheckpoints(),
		Priority:        int(m.GetPriority()),
		Notes:           m.GetNotes(),
		Counters:        c.counters(m.GetCounters()),
		Warnings:        m.GetWarnings(),
		Joins:           Each(m.GetJoins(), c.jobJoin),
	}
	for _, a := range m.GetAdvice() {
		j.Advice = append(j.Advice, report.Advice{Kind: a.GetKind(), Text: a.GetText(), Stage: int(a.GetStage()), Seconds: c.seconds(a.GetSeconds())})
	}
	for _, p := range m.GetWallTime() {
		j.WallTime = append(j.WallTime, report.TimePart{Kind: p.GetKind(), Text: p.GetText(), Seconds: c.seconds(p.GetSeconds())})
	}
	for _, l := range m.GetLoops() {
		j.Loops = append(j.Loops, report.Loop{
			Name: l.GetName(), Stages: c.nodes("stages of a loop", l.GetStages()), Rounds: c.number(l.GetRounds()), MaxRounds: c.number(l.GetMaxRounds()),
			Ended: l.GetEnded(), Converged: l.GetConverged(),
		})
	}
	for _, e := range m.GetEvents() {
		j.Events = append(j.Events, report.Event{Time: time.Unix(0, e.GetTimeUnixNanos()).UTC(), Text: e.GetText()})
	}
	j.Stages = Each(m.GetStages(), c.jobStage)
	for _, o := range m.GetOutputs() {
		j.Outputs = append(j.Outputs, report.Output{
			Path:  o.GetPath(),
			Parts: int(c.size("an output's parts", o.GetParts())),
			Rows:  c.size("an output's rows", o.GetRows()),
			Bytes: c.size("an output's size", o.GetBytes()),
		})
	}
	return checked(c, j)
}

func earlierOutputOf(o report.EarlierOutput) *EarlierOutput {
	return &EarlierOutput{Path: Text(o.Path), Parts: int64(o.Parts), Rows: o.Rows, Quarantined: o.Quarantined}
}

func (c *checker) earlierOutput(m *EarlierOutput) report.EarlierOutput {
	return report.EarlierOutput{
		Path:        m.GetPath(),
		Parts:       int(c.size("an output's parts", m.GetParts())),
		Rows:        c.size("an output's rows", m.GetRows()),
		Quarantined: c.size("an output's quarantined records", m.GetQuarantined()),
	}
}

func (c *checker) state(s string) report.State {
	switch state := report.State(s); state {
	case report.Waiting, report.Running, report.Succeeded, report.Failed, report.Cancelled:
		return state
	default:
		c.fail("unknown state %.100q", s)
		return report.Waiting
	}
}

// seconds returns s unless it is negative or not a number.
func (c *checker) seconds(s float64) float64 {
	if !(s >= 0) {
		c.fail("%g seconds is not a valid time", s)
		return 0
	}
	return s
}

func jobStageOf(s *report.Stage) *JobStage {
	return &JobStage{
		Id:            narrow(s.ID),
		Name:          Text(s.Name),
		Tasks:         int64(s.Tasks),
		Completed:     int64(s.Completed),
		Running:       int64(s.Running),
		Attempts:      int64(s.Attempts),
		Metrics:       MetricsOf(s.Metrics),
		Seconds:       s.Seconds,
		ExpectedBytes: s.ExpectedBytes,
		Skew:          SkewOf(s.Skew),
		FailedRecords: s.FailedRecords,
		Input:         Text(s.Input),
		Reads:         narrowAll(s.Reads),
		Lookups:       narrowAll(s.Lookups),
		Concurrency:   narrow(s.Concurrency),
		Progress:      s.Progress,
		Needs:         Text(s.Needs),
	}
}

func (c *checker) jobStage(m *JobStage) report.Stage {
	metrics, err := m.GetMetrics().Plan()
	c.keep(err)
	skew, err := m.GetSkew().Plan()
	c.keep(err)
	if p := m.GetProgress(); !(p >= 0) {
		c.fail("%g is not a valid progress", p)
	}
	return report.Stage{
		ID:            c.index("a stage's id", m.GetId(), maxNodes),
		Name:          m.GetName(),
		Tasks:         int(c.size("a stage's tasks", m.GetTasks())),
		Completed:     int(c.size("its completed tasks", m.GetCompleted())),
		Running:       int(c.size("its running tasks", m.GetRunning())),
		Attempts:      int(c.size("its attempts", m.GetAttempts())),
		Metrics:       metrics,
		Seconds:       c.seconds(m.GetSeconds()),
		ExpectedBytes: c.size("its input", m.GetExpectedBytes()),
		Skew:          skew,
		Input:         m.GetInput(),
		Reads:         c.nodes("stages that it reads", m.GetReads()),
		Lookups:       c.nodes("stages that it looks up", m.GetLookups()),
		Concurrency:   int(c.size("its concurrency", int64(m.GetConcurrency()))),
		Progress:      m.GetProgress(),
		Needs:         m.GetNeeds(),
		FailedRecords: c.size("its failed records", m.GetFailedRecords()),
	}
}
