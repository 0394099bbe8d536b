//go:build purego

package machine

func prepareHeap(int64) (ballast []byte) { return []byte{} }
