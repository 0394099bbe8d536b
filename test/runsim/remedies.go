package runsim

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"fletch/test/runsim/internal/oracle"
)

// The reasons for which a command may ask for help.
var (
	changedFiles   = []string{"grow", "correct", "rewrite"}
	movedFiles     = []string{"gzip", "remount", "archive"}
	changedOutputs = []string{"remove", "restore", "rollback", "add-output", "drop-output"}
	changedCommand = []string{"argument", "remount", "add-output", "drop-output", "start-over"}
	anyChange      = slices.Concat(changedFiles, movedFiles, changedOutputs, []string{"full-load"})
	lostFiles      = slices.Concat(anyChange, []string{"expire"})
	lostState      = slices.Concat(anyChange, []string{"vacuum", "recompute"})
	otherCommand   = slices.Concat(changedCommand, lostFiles, lostState)
	mixedRows      = slices.Concat(anyChange, []string{compactJob, "truncate"})
)

// remedies has all advice that the user understands, the most cautious first. A new message needs an entry here.
var remedies = slices.Concat(repairing, detours, fixes, lastResorts)

// detours run other commands first.
var detours = []remedy{
	repeating,
	{"revert", phrase(`repeat the command as it was|undo th\w+ change`), changedCommand, (*stop).repeatEarlier},
	{"fill-output", phrase(`for each output alone|with only these outputs: (.*)`),
		slices.Concat(lostState, abandonments, []string{"redo"}), (*stop).fillOutputs},
}

var repeating = remedy{"repeat-earlier", phrase(`repeat its command|repeat it first`), nil, (*stop).repeatEarlier}

// fixes are also followed for the commands of a detour.
var fixes = []remedy{
	{"name-record", phrase(`add --checkpoints (\S+)`), changedCommand, (*stop).nameRecord},
	{"restore-file", phrase(`input (\S+) has changed .* restore it`), changedFiles, (*stop).restoreFile},
	{"finish-other", phrase(`run this one once with --recompute`), otherCommand, withFlag("recompute")},
	{"use-recompute", phrase(`run the job once with --recompute`), lostFiles, withFlag("recompute")},
	{"separate", phrase(`if it makes other rows, run it once with --reread`), []string{siblingJob}, (*stop).reread},
	{"use-reread", phrase(`if (they are new rows|it has none of them), run it once with --reread`), anyChange, (*stop).reread},
	{"use-adopt", phrase(`once with --adopt`), append([]string{siblingJob}, inexactRows...), (*stop).adopt},
	{"skip-load", phrase(`let those read the rest`), []string{"full-load"}, (*stop).giveUp},
	{"move-away", phrase(`(\S+) is not part of an output: move it away`), []string{"meddle"}, (*stop).removeNote},
	{"add-option", phrase(`output (\S+) exists.* give this one the option too`), []string{"switch"}, (*stop).addOption},
	{"remove-output", phrase(`(\S+) exists, and was no output of run .* or remove it`), changedOutputs, (*stop).removeOutput},
	{"unreserve", phrase(`give it up with fletch runs abandon`), nil, (*stop).clearLeftovers},
}

var lastResorts = []remedy{
	{"start-over", phrase(`to new outputs|rebuild the outputs`), inexactRows, (*stop).startOver},
	renaming,
	abandoning,
}

var renaming = remedy{
	"rename-run", phrase(`other rows to write, give this run another name`), changedCommand, (*stop).renameRun,
}

func remedyNames() (names []string) {
	for _, r := range remedies {
		names = append(names, r.name)
	}
	return names
}

var phrase = regexp.MustCompile

func withFlag(flag string) func(*stop) func() {
	return func(s *stop) func() {
		return func() {
			excluded := map[string]string{"adopt": "reread", "reread": "adopt"}[flag]
			others := slices.DeleteFunc(slices.Clone(s.next.options), func(option string) bool { return option == excluded })
			s.next.options = append(others, flag)
		}
	}
}

// repeatEarlier repeats the commands that may be unfinished, as they were. The stopped one is among them.
func (s *stop) repeatEarlier() func() {
	return func() {
		for _, c := range s.commands {
			if !c.done || c.repair == "" && (c.doubtful || len(c.versions) > 1) {
				s.repeatVersions(c)
			}
		}
	}
}

func (w *world) repeatVersions(c *command) {
	known := fixes
	if w.happened("remount") { // the command can't be as it was
		known = append(slices.Clip(known), renaming)
	}
	for _, was := range c.versions {
		done := c.done
		c.done = w.pursue(invocation{command: c, pipeline: was}, known) == nil || done
	}
}

func (s *stop) nameRecord() func() { return func() { s.next.checkpoints = s.match[1] } }

// file returns the input file that the message names, or nil.
func (s *stop) file() *inputFile {
	for _, f := range s.supplier.files {
		if s.supplier.volume.URL(f.name) == s.match[1] {
			return f
		}
	}
	return nil
}

// restoreFile puts back the version of a file whose rows the outputs have.
func (s *stop) restoreFile() func() {
	f := s.file()
	for was := f; was != nil; was = was.previous {
		if was != f && s.hasAll(was) {
			return func() {
				*f = *was
				s.store(f)
			}
		}
	}
	return nil
}

// hasAll reports whether all outputs have the main job's rows of a file.
func (s *stop) hasAll(f *inputFile) bool {
	for _, o := range s.next.outputs {
		for _, r := range f.rows {
			if r.Region != siblingRegion && !s.model.Has(o.URL(), r) {
				return false
			}
		}
	}
	return true
}

// fillOutputs runs the job for each output, or each that the message names.
func (s *stop) fillOutputs() func() {
	return func() {
		filled := true
		for _, o := range s.next.outputs {
			in := *s.next
			if in.outputs = []*output{o}; s.match[1] == "" || strings.Contains(s.match[1], o.URL()) {
				in.command = &command{job: in.job, night: in.night, name: fmt.Sprint("fill", s.tries)}
				if s.match[1] != "" {
					in.name = s.next.name
				}
				filled = s.pursue(in, append(slices.Clip(fixes), repeating)) == nil && filled
			}
		}
		s.next.done = filled && !strings.Contains(s.message, "and then as before")
	}
}

func (s *stop) adopt() func() {
	switch says := func(text string) bool { return strings.Contains(s.message, text) }; {
	case says("has the rows of all present input files") && !s.upToDate(*s.next),
		says("if the outputs have these rows") && !s.hasNamedRows(),
		says("appended again, as after a restore") && s.hasAppendedAgain(),
		says("a rebuild has yet to add") && s.isAheadOfSource(),
		says("keeps the outdated rows"),
		says("under another name"):
		return nil
	}
	return withFlag("adopt")(s)
}

// hasAppendedAgain reports whether a table may have got its rows a second time. In an empty one, a rebuild only appends.
func (s *stop) hasAppendedAgain() bool {
	return s.happened("rollback") || s.happened("truncate") && s.happened(rebuilds...)
}

// isAheadOfSource reports whether the downstream job has copied rows that its source no longer has.
func (s *stop) isAheadOfSource() bool {
	source := s.jobFor(*s.next).input
	return slices.ContainsFunc(s.next.mart.rows(), func(r oracle.Stored) bool { return !s.model.Has(source, r.Row) })
}

func (s *stop) reread() func() {
	if s.hasNamedRows() {
		return nil
	}
	return withFlag("reread")(s)
}

// hasNamedRows reports whether an output has any row that the job takes from the files in the message, or from any file
// if that names none, or only the first of many moved ones.
func (s *stop) hasNamedRows() bool {
	abridged := strings.Contains(s.message, "has the content of") && strings.Contains(s.message, " more)")
	return s.model.HasAny(s.jobFor(*s.next).describe(""), func(file string) bool {
		return abridged || strings.Contains(s.message, file) || !strings.Contains(s.message, ".jsonl")
	})
}

func (s *stop) giveUp() func() { return func() { s.next.done = true } }

func (w *world) upToDate(in invocation) bool { return w.model.UpToDate(w.jobFor(in).describe("")) }

// startOver gives the job new outputs.
func (s *stop) startOver() func() {
	return func() {
		if s.next.job == downstreamJob {
			s.pipeline.mart = s.newOutput("mart")
		} else {
			s.pipeline.outputs = nil
			for _, o := range s.next.outputs {
				s.pipeline.outputs = append(s.pipeline.outputs, s.newOutput(o.kind))
			}
		}
		s.next.pipeline = s.pipeline
	}
}

func (s *stop) renameRun() func() {
	switch { // only an incremental or a replacing run has other rows to write
	case s.setup.Has("daily"):
		return nil
	case s.setup.Has("full-load") && s.next.night == 1: // the next night reads the rest
		return s.giveUp()
	}
	return func() {
		old := s.next.command
		old.done, old.doubtful = true, true
		s.next.command = &command{job: old.job, night: old.night, name: old.name + "b"}
		s.commands = append(s.commands, s.next.command)
	}
}

func (s *stop) addOption() func() {
	for _, o := range s.outputs {
		if o.contains(s.match[1]) {
			return func() { o.keepsOption = true }
		}
	}
	return nil
}

// removeOutput removes an output only if some try of the run lacked it. Otherwise the message is wrong.
func (s *stop) removeOutput() func() {
	for _, o := range s.outputs {
		omits := func(p pipeline) bool { return !slices.Contains(p.outputs, o) }
		ranWithout := func(c *command) bool { return c.name == s.next.name && slices.ContainsFunc(c.versions, omits) }
		if o.URL() == s.match[1] && slices.ContainsFunc(s.commands, ranWithout) {
			return func() { s.remove(o) }
		}
	}
	return nil
}

func (s *stop) removeNote() func() {
	for _, o := range s.outputs {
		if d, ok := o.directory(); ok && o.URL()+noteName == s.match[1] {
			return func() {
				d.Volume.Remove(d.Name + noteName)
				o.note = ""
			}
		}
	}
	return nil
}
