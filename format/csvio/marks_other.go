//go:build !amd64 || purego

package csvio

func storeMarks(dst []uint16, lines []byte, delimiter byte, isQuoted bool, table *[256]wordMarks) (n int) {
	return storeMarksInGo(dst, lines, delimiter, isQuoted, table)
}
