package runsim

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"fletch/test/runsim/internal/backend"
	"fletch/test/runsim/internal/script"
)

// The reasons for which a command may ask for help.
var (
	changedFiles   = []string{"grow", "correct", "rewrite"}
	movedFiles     = []string{"archive", "gzip", "remount"}
	changedOutputs = []string{"remove", "restore", "rollback", "truncate", "add-output", "drop-output", "full-load"}
	changedCommand = []string{"argument", "remount", "add-output", "drop-output", "start-over"}
	anyChange      = slices.Concat(changedFiles, movedFiles, changedOutputs)
)

// remedies has all advice that the user understands, the most cautious first. A new message needs an entry here.
var remedies = []remedy{
	{"repeat-other", phrase(`repeat its command|repeat it first`), nil, (*stop).repeatOthers},
	{"name-record", phrase(`add --checkpoints (\S+)`), changedCommand, (*stop).nameRecord},
	{"revert", phrase(`repeat the command as it was|undo th\w+ change`), changedCommand, (*stop).revert},
	{"restore-file", phrase(`input (\S+) has changed .* restore it`), changedFiles, (*stop).restoreFile},
	{"fill-output", phrase(`write the missing records in a job that has only`), anyChange, (*stop).fillOutputs},
	{"use-recompute", phrase(`once with --recompute`), append(anyChange, "expire"), withFlag("recompute")},
	{"use-adopt", phrase(`once with --adopt`), anyChange, (*stop).adopt},
	{"start-over", phrase(`otherwise choose another output|to new outputs`), anyChange, (*stop).startOver},
	{"rename-file", phrase(`input (\S+) has changed .* rename it`), changedFiles, (*stop).renameFile},
	{"rename-run", phrase(`give this run another name`), changedCommand, (*stop).renameRun},
	{"empty-state", phrase(`(\S+) is missing, .* create an empty file`), []string{"vacuum"}, (*stop).createEmpty},
}

var phrase = regexp.MustCompile

func withFlag(flag string) func(*stop) func() {
	return func(s *stop) func() { return func() { s.next.options = script.Event{flag} } }
}

// repeatOthers repeats the other unfinished commands as they were.
func (s *stop) repeatOthers() func() {
	return func() {
		for _, c := range s.commands {
			if !c.done && c != s.next.command {
				s.try(invocation{command: c, pipeline: c.first}) //nolint:errcheck // the next try shows whether it has helped
			}
		}
	}
}

func (s *stop) nameRecord() func() { return func() { s.next.checkpoints = s.match[1] } }

func (s *stop) revert() func() {
	return func() {
		s.repeatOthers()()
		s.next.pipeline = s.next.first
	}
}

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

func (s *stop) renameFile() func() {
	f := s.file()
	if f == nil {
		return nil
	}
	return func() { s.move(f, path.Join(path.Dir(f.name), "new-"+path.Base(f.name))) }
}

// fillOutputs runs the job for each output by itself.
func (s *stop) fillOutputs() func() {
	return func() {
		for _, o := range s.next.outputs {
			in := *s.next
			in.outputs = []*output{o}
			s.try(in) //nolint:errcheck // the next try shows whether it has helped
		}
	}
}

func (s *stop) adopt() func() {
	if strings.Contains(s.message, "if it has the records of all present input files") && !s.upToDate() {
		return nil
	}
	return withFlag("adopt")(s)
}

func (s *stop) upToDate() bool { return s.model.UpToDate(s.jobFor(*s.next).describe("")) }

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
	return func() {
		s.next.name += "b"
		s.next.first = s.next.pipeline
	}
}

func (s *stop) createEmpty() func() {
	for _, v := range []backend.Volume{s.disk, s.bucket} {
		if name, ok := strings.CutPrefix(s.match[1], v.URL("")); ok {
			return func() { v.Put(name, backend.File{}) }
		}
	}
	return nil
}
