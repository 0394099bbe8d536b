package randomjob

import (
	"fmt"
	"strings"
)

// Habits says what a job's functions do. Without any, they are pure, and all times are in UTC.
type Habits struct {
	Change bool // they change the records and keys that they receive
	Reuse  bool // they overwrite what they have emitted or returned, and the slice of FromSlice
	Random bool // they draw random numbers and range over maps
	Zones  bool // their times have several locations
}

// AllHabits names each habit, in the form that ParseHabits takes.
const AllHabits = "change,reuse,random,zones"

// ParseHabits reads names that commas separate. An empty list has no habits.
func ParseHabits(list string) (h Habits, err error) {
	byName := map[string]*bool{"change": &h.Change, "reuse": &h.Reuse, "random": &h.Random, "zones": &h.Zones}
	for name := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		habit, ok := byName[name]
		if !ok {
			return Habits{}, fmt.Errorf("there is no habit %q: choose from %s", name, AllHabits)
		}
		*habit = true
	}
	return h, nil
}
