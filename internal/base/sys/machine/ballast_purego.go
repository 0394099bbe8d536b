//go:build purego

package machine

func prepareHeap(int) (ballast []byte) { return []byte{} }
