package api

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"fletch/internal/base/plan"
)

// Each message that mirrors a type of the engine has two conversions. XOf makes the message from the engine's value.
// The message's method Plan (Report for a Job) makes the value from the message. XOf never fails. Plan checks every
// index and size, so that the returned value is safe to use without further checks. What can only be checked with the
// whole graph is left to plan.Graph.Validate.

// Limits for the contents of a message. Masters stop at an entry of the log that exceeds one, so a higher limit needs a new Protocol.
const (
	maxNodes      = 10_000
	maxTasks      = 1_000_000
	maxPartitions = plan.MaxPartitions
	maxCounters   = 10_000 // of the user
)

// Text makes s valid for a field of a message, which must be UTF-8. It replaces other bytes by U+FFFD.
func Text(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// narrow converts an int for a message. If it does not fit, narrow returns -1, which no receiver accepts.
func narrow(n int) int32 {
	if n < 0 || n > math.MaxInt32 {
		return -1
	}
	return int32(n)
}

func narrowAll(list []int) []int32 { return Each(list, narrow) }

// Each converts the elements of a list, in their order. It returns nil for an empty list, as a decoded message has it.
func Each[A, B any](list []A, convert func(A) B) []B {
	out := slices.Grow([]B(nil), len(list))
	for _, a := range list {
		out = append(out, convert(a))
	}
	return out
}

// EachAt is Each for a function that takes a pointer.
func EachAt[A, B any](list []A, convert func(*A) B) []B {
	out := slices.Grow([]B(nil), len(list))
	for i := range list {
		out = append(out, convert(&list[i]))
	}
	return out
}

// BytesOf converts texts that may not be valid UTF-8, such as paths and arguments, for a message.
func BytesOf(texts []string) [][]byte { return Each(texts, func(s string) []byte { return []byte(s) }) }

// Strings is the inverse of BytesOf.
func Strings(list [][]byte) []string { return Each(list, func(b []byte) string { return string(b) }) }

// checker converts numbers from a message, and remembers the first invalid one.
type checker struct {
	message string
	err     error
}

func (c *checker) fail(format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf("message %s: "+format, append([]any{c.message}, args...)...)
	}
}

// keep records an error in a part of the message.
func (c *checker) keep(err error) {
	if err != nil {
		c.fail("%w", err)
	}
}

// index returns n if 0 <= n < limit.
func (c *checker) index(what string, n int32, limit int) int {
	if n < 0 || int(n) >= limit {
		c.fail("%s is %d, but must be 0 to %d", what, n, limit-1)
		return 0
	}
	return int(n)
}

// nodes returns indices of operators or of stages. There are at most maxNodes of either.
func (c *checker) nodes(what string, list []int32) []int {
	if !c.count(what, len(list), maxNodes) {
		return nil
	}
	return Each(list, func(n int32) int { return c.index("one of the "+what, n, maxNodes) })
}

// size returns n unless it is negative.
func (c *checker) size(what string, n int64) int64 {
	if n < 0 {
		c.fail("%s is %d: it can't be negative", what, n)
		return 0
	}
	return n
}

// count reports whether n of something are allowed.
func (c *checker) count(what string, n, limit int) bool {
	if n > limit {
		c.fail("%d %s, but the limit is %d", n, what, limit)
	}
	return n <= limit
}

// present reports whether a message is there.
func (c *checker) present(there bool) bool {
	if !there {
		c.fail("it is missing")
	}
	return there
}

// checked returns a converted value, or only the error if a check has failed.
func checked[T any](c *checker, value *T) (*T, error) {
	if c.err != nil {
		return nil, c.err
	}
	return value, nil
}
