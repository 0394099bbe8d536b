package api

// MaxStackBytes limits the text of an attempt's stack.
const MaxStackBytes = 256 << 10

// StackText makes s valid for Stack.text.
func StackText(s string) string { return cut(s, MaxStackBytes) }
