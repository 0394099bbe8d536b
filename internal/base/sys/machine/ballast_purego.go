//go:build purego

package machine

func prepareHeap() (ballast []byte) { return []byte{} }
