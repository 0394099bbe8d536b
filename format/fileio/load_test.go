package fileio

import (
	"bytes"
	"os"
	"testing"
)

// Pages that the kernel has taken back read as zeros. The bytes around a buffer may belong to something else.
func TestJoinReleasesItsBuffers(t *testing.T) {
	all := bytes.Repeat([]byte{1}, 3*maxBuffer)
	buffers := [][]byte{all[1 : 2*maxBuffer], {1, 1}, all[2*maxBuffer+1 : len(all)-1]}
	if joined := join(buffers, int64(len(all)-1), true); !bytes.Equal(joined, bytes.Repeat([]byte{1}, len(all)-1)) {
		t.Error("the content has changed")
	}
	if resident := bytes.Count(all, []byte{1}); resident > 6*os.Getpagesize() || all[0]&all[2*maxBuffer]&all[len(all)-1] != 1 {
		t.Errorf("%d bytes of the buffers are left, or others were released", resident)
	}
}
