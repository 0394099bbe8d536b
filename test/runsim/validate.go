package runsim

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"fletch/test/runsim/internal/sched"
	"fletch/test/runsim/internal/script"
)

// validate returns an error if a script can't be played.
func validate(s script.Script) error {
	if len(s) == 0 || s[0].Verb() != "pipeline" || !has(outputKinds...)(s[0]) {
		return errors.New("a script begins with a pipeline that has an output, as in: pipeline dir")
	}
	for i, e := range s {
		if err := validateEvent(e, s[0], i == 0); err != nil {
			return fmt.Errorf("%v: %w", e, err)
		}
	}
	return nil
}

func validateEvent(e, setup script.Event, first bool) error {
	v, known := verbs[e.Verb()]
	if !known || first != (e.Verb() == "pipeline") {
		return fmt.Errorf("unexpected verb: the verbs are %v", slices.Sorted(maps.Keys(verbs)))
	}
	options := v.allOptions()
	if first {
		options = append(options, traitsFor(e)...)
	}
	for _, word := range e.Words()[1:] {
		if !slices.Contains(options, word) {
			return fmt.Errorf("%s does not apply: the options here are %v", word, options)
		}
	}
	switch remedy := e.Value("remedy"); {
	case !v.applies.holds(setup):
		return errors.New("it does not apply to this pipeline")
	case v.outputs != nil && !has(v.outputs...)(e):
		return fmt.Errorf("name a kind of output: %v", v.outputs)
	case remedy != "" && !slices.Contains(remedyNames, remedy):
		return fmt.Errorf("the remedy is none of %v", remedyNames)
	case setup.Has("upsert") && has(slices.Concat(directoryKinds, tableKinds)...)(e):
		return errors.New("only a db upserts")
	}
	_, err := faultOf(e)
	return err
}

func (v verb) allOptions() []string {
	options := slices.Concat(v.outputs, v.options)
	if v.starts {
		options = slices.Concat(options, tryOptions, assertions, expectations)
		for _, kind := range sched.Kinds {
			options = append(options, string(kind))
		}
	}
	return options
}

func isFault(word string) bool { return slices.Contains(sched.Kinds, sched.Kind(word)) }

// faultOf parses an event's fault, such as kill=2+7: see sched.Fault.
func faultOf(e script.Event) (f sched.Fault, _ error) {
	for _, word := range e.Words() {
		if !isFault(word) {
			continue
		}
		_, err := fmt.Sscanf(e.Value(word), "%d+%d", &f.Commit, &f.Offset)
		if err != nil || f.Commit < 0 || f.Offset < 0 || f.Kind != "" {
			return f, fmt.Errorf("give one fault, as in %s=COMMIT+CALLS", word)
		}
		f.Kind = sched.Kind(word)
	}
	return f, nil
}
