package object

import (
	"bytes"
	"runtime/debug"
	"testing"
)

// TestPieceBytes makes pieces of the largest object, which has 5 TiB.
func TestPieceBytes(t *testing.T) {
	number := 0
	for total := int64(0); total < 5<<40; number++ {
		n := pieceBytes(total)
		if n < MinPiece || n > 4000<<20 { // the limit of Azure, the lowest
			t.Fatalf("after %d bytes, a piece has %d", total, n)
		}
		if number < EqualPieces && n != firstPiece {
			t.Fatalf("piece %d has %d bytes", number, n)
		}
		total += int64(n)
	}
	if number > MaxPieces {
		t.Errorf("it has %d pieces", number)
	}
}

// TestPieceLimit gives the process little memory, as --memory does.
func TestPieceLimit(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(256 << 20))
	if limit := pieceLimit(); limit != 32<<20 {
		t.Errorf("pieces may take %d bytes", limit)
	}
}

// TestPiecesBeyondMemory fills more pieces at the same time than memory holds.
func TestPiecesBeyondMemory(t *testing.T) {
	m := newPieces(func() int64 { return 3 * firstPiece })
	text := bytes.Repeat([]byte("0123456789abcdef"), firstPiece/16)
	var all []*piece
	for range 6 {
		p, err := m.take(firstPiece)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
		if n := p.write(append(text, "more"...)); n != firstPiece || !p.isFull() || !bytes.Equal(p.content, text) {
			t.Errorf("a piece took %d bytes", n)
		}
	}
	mapped := 0
	for _, p := range all {
		if p.mapped {
			mapped++
		}
	}
	if mapped != 3 || m.used != m.limit() {
		t.Errorf("%d of 6 pieces are in files, and %d bytes in memory", mapped, m.used)
	}
	m.sends(all[0])
	next := make(chan *piece)
	go func() { // waits for the upload
		p, err := m.take(firstPiece)
		if err != nil {
			t.Error(err)
		}
		next <- p
	}()
	m.release(all[0])
	if p := <-next; p.mapped {
		t.Error("a piece is in a file although an upload has freed memory")
	} else {
		all[0] = p
	}
	for _, p := range all {
		m.release(p)
	}
	if m.used != 0 || m.sending != 0 {
		t.Errorf("%d bytes and %d uploads are left", m.used, m.sending)
	}
}

// TestShrink keeps more short pieces in memory than it has room for whole ones.
func TestShrink(t *testing.T) {
	m := newPieces(func() int64 { return 2 * firstPiece })
	var all []*piece
	for i := range 20 {
		p, err := m.take(firstPiece)
		if err != nil || p.mapped {
			t.Fatalf("piece %d is not in memory: %v", i, err)
		}
		p.write([]byte{byte(i)})
		m.shrink(p)
		all = append(all, p)
	}
	for i, p := range all {
		if !bytes.Equal(p.content, []byte{byte(i)}) {
			t.Errorf("piece %d has %v", i, p.content)
		}
		m.release(p)
	}
	if m.used != 0 {
		t.Errorf("%d bytes are left", m.used)
	}
}
