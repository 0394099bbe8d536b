package table

import (
	"slices"
	"strings"
)

// StringBelow returns a lower bound that holds even if its writer has replaced invalid bytes by U+FFFD.
func StringBelow(bound string) Value {
	prefix, _, _ := strings.Cut(bound, "\ufffd")
	return append(Value{}, prefix...)
}

// StringAbove returns an upper bound that holds even if its writer has truncated it, or nil. U+FFFD stands for invalid
// bytes, or marks a truncated maximum, as DEL does. Neither is the greatest character. A question mark may be half of a
// surrogate pair.
func StringAbove(bound string) Value {
	prefix, _, replaced := strings.Cut(bound, "\ufffd")
	v := Value(strings.TrimRight(prefix, "?\x7f"))
	if replaced {
		return BytesAfter(v)
	}
	return append(v, 0xff) // UTF-8 has no such byte
}

// BytesAfter returns a value that is greater than all with a prefix, or nil if there is none.
func BytesAfter(prefix Value) Value {
	for i, c := range slices.Backward(prefix) {
		if c != 0xff {
			return append(prefix[:i:i], c+1)
		}
	}
	return nil
}
