package fileio

import (
	"bytes"
	"os"
	"testing"
)

// Pages that the kernel has taken back read as zeros. The bytes around a piece may belong to something else.
func TestJoinReleasesItsPieces(t *testing.T) {
	all := bytes.Repeat([]byte{1}, 3*maxPiece)
	pieces := [][]byte{all[1 : 2*maxPiece], {1, 1}, all[2*maxPiece+1 : len(all)-1]}
	if joined := join(pieces, int64(len(all)-1), true); !bytes.Equal(joined, bytes.Repeat([]byte{1}, len(all)-1)) {
		t.Error("the content has changed")
	}
	if resident := bytes.Count(all, []byte{1}); resident > 6*os.Getpagesize() || all[0]&all[2*maxPiece]&all[len(all)-1] != 1 {
		t.Errorf("%d bytes of the pieces are left, or others were released", resident)
	}
}
