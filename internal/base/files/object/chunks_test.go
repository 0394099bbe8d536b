package object

import (
	"bytes"
	"runtime/debug"
	"testing"
)

// TestChunkBytes makes chunks of the largest object, which has 5 TiB.
func TestChunkBytes(t *testing.T) {
	number := 0
	for total := int64(0); total < 5<<40; number++ {
		n := chunkBytes(total)
		if n < MinChunk || n > 4000<<20 { // the limit of Azure, the lowest
			t.Fatalf("after %d bytes, a chunk has %d", total, n)
		}
		if number < EqualChunks && n != firstChunk {
			t.Fatalf("chunk %d has %d bytes", number, n)
		}
		total += int64(n)
	}
	if number > MaxChunks {
		t.Errorf("it has %d chunks", number)
	}
}

// TestChunkLimit gives the process little memory, as --memory does.
func TestChunkLimit(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(256 << 20))
	if limit := chunkLimit(); limit != 32<<20 {
		t.Errorf("chunks may take %d bytes", limit)
	}
}

// TestChunksBeyondMemory fills more chunks at the same time than memory holds.
func TestChunksBeyondMemory(t *testing.T) {
	m := newChunks(func() int64 { return 3 * firstChunk })
	text := bytes.Repeat([]byte("0123456789abcdef"), firstChunk/16)
	var all []*chunk
	for range 6 {
		p, err := m.take(firstChunk)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
		if n := p.write(append(text, "more"...)); n != firstChunk || !p.isFull() || !bytes.Equal(p.content, text) {
			t.Errorf("a chunk took %d bytes", n)
		}
	}
	mapped := 0
	for _, p := range all {
		if p.mapped {
			mapped++
		}
	}
	if mapped != 3 || m.used != m.limit() {
		t.Errorf("%d of 6 chunks are in files, and %d bytes in memory", mapped, m.used)
	}
	m.sends(all[0])
	next := make(chan *chunk)
	go func() { // waits for the upload
		p, err := m.take(firstChunk)
		if err != nil {
			t.Error(err)
		}
		next <- p
	}()
	m.release(all[0])
	if p := <-next; p.mapped {
		t.Error("a chunk is in a file although an upload has freed memory")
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

// TestShrink keeps more short chunks in memory than it has room for whole ones.
func TestShrink(t *testing.T) {
	m := newChunks(func() int64 { return 2 * firstChunk })
	var all []*chunk
	for i := range 20 {
		p, err := m.take(firstChunk)
		if err != nil || p.mapped {
			t.Fatalf("chunk %d is not in memory: %v", i, err)
		}
		p.write([]byte{byte(i)})
		m.shrink(p)
		all = append(all, p)
	}
	for i, p := range all {
		if !bytes.Equal(p.content, []byte{byte(i)}) {
			t.Errorf("chunk %d has %v", i, p.content)
		}
		m.release(p)
	}
	if m.used != 0 {
		t.Errorf("%d bytes are left", m.used)
	}
}
