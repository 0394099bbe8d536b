package replica

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/hashicorp/raft"

	"fletch/internal/base/sys/durable"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// errDamaged means that the disk returned other bytes than were written.
var errDamaged = durable.ErrDamaged

// withChecksum returns an entry with a checksum in its Extensions, which raft leaves to stores. raft-wal does not check entries
// when it reads them. The checksum within an entry of commands covers neither index nor term, nor raft's own entries,
// such as those about members.
func withChecksum(log *raft.Log) *raft.Log {
	copied := *log
	copied.Extensions = binary.LittleEndian.AppendUint32(nil, checksumOf(log))
	return &copied
}

// verifyChecksum checks an entry from withChecksum, and removes the checksum.
func verifyChecksum(log *raft.Log) error {
	if len(log.Extensions) != crc32.Size || binary.LittleEndian.Uint32(log.Extensions) != checksumOf(log) {
		return errDamaged
	}
	log.Extensions = nil
	return nil
}

func checksumOf(log *raft.Log) uint32 {
	var head [17]byte
	binary.LittleEndian.PutUint64(head[:], log.Index)
	binary.LittleEndian.PutUint64(head[8:], log.Term)
	head[16] = byte(log.Type)
	return crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, log.Data)
}
