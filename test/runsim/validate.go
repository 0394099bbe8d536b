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
	switch advice := e.Value("advice"); {
	case !v.applies.holds(setup):
		return errors.New("it does not apply to this pipeline")
	case v.outputs != nil && !has(v.outputs...)(e):
		return fmt.Errorf("name a kind of output: %v", v.outputs)
	case advice != "" && !slices.Contains(remedyNames(), advice):
		return fmt.Errorf("the advice is none of %v", remedyNames())
	}
	_, err := faultOf(e)
	return err
}

func (v verb) allOptions() []string {
	options := slices.Concat(v.outputs, v.options)
	if v.starts {
		options = slices.Concat(options, tryOptions, []string{"succeeds", "stops"})
		for _, kind := range sched.Kinds {
			options = append(options, string(kind))
		}
	}
	if v.repairs {
		options = slices.DeleteFunc(options, func(option string) bool { return option == "recompute" })
		options = append(options, otherJobs...)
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
