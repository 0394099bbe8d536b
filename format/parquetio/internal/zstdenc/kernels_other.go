//go:build !amd64

package zstdenc

// There are no loops in assembly for this processor. See kernels_amd64.go.
var assembly = false

func addGroupsBMI2(*huffmanCode, *bitWriter, []byte, []byte) { panic("zstdenc: no assembly") }

func addSequencesBMI2(*[fields]fseCode, *bitWriter, []byte, []codedSequence, *states) {
	panic("zstdenc: no assembly")
}
