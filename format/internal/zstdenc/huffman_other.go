//go:build !amd64

package zstdenc

// There is no loop in assembly for this processor. See huffman_amd64.go.
var assembly = false

func addGroupsBMI2(*huffmanCode, *bitWriter, []byte, []byte) { panic("zstdenc: no assembly") }
