//go:build !purego

package csvio

// storeMarks is storeMarksInGo for 16 bytes at a time. It needs only SSE2, which every amd64 processor has.
//
//go:noescape
func storeMarks(dst []uint16, lines []byte, delimiter byte, isQuoted bool, table *[256]wordMarks) (n int)
