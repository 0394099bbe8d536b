package journal

import (
	"fmt"

	"fletch/internal/base/auth/secretargs"
)

// maxArgumentBytes limits the arguments in a journal.
const maxArgumentBytes = 16 << 10

// shownArguments returns the first of a job's arguments, with *** in place of what looks like a secret. The job's
// declared secrets need no rule, because the leader and fletch run refuse arguments that contain one.
func shownArguments(args []string) []string {
	room := maxArgumentBytes
	for i, arg := range args {
		if room -= len(arg) + 1; room < 0 {
			return append(secretargs.Mask(args[:i]), fmt.Sprintf("… and %d more", len(args)-i))
		}
	}
	return secretargs.Mask(args)
}
