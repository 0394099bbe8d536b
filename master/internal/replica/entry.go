package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"google.golang.org/protobuf/proto"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// An entry of the log is a version, a checksum of the rest, and a LogEntry with one or more commands. The checksum
// travels with the entry from the leader's memory to each master that applies it.
const (
	entryVersion = format
	entryHeader  = 1 + crc32.Size
)

// Limits for an entry. raft-wal reads no record of more than 64 MiB.
const (
	maxEntryBytes = api.MaxCommandBytes
	packBytes     = 128 << 10 // commands are packed up to about this size
	packCommands  = 512
)

// encodeCommand returns a LogEntry with one command. Several of them in a row form one entry with all their commands,
// because protobuf defines repeated fields that way.
func encodeCommand(c state.Command) ([]byte, error) {
	m, err := commandOf(c)
	if err != nil {
		return nil, err
	}
	// A command that can't be read back must not enter the log: it would stop every replica.
	if _, err := stateCommand(m); err != nil {
		return nil, fmt.Errorf("encode a command: %w", err)
	}
	payload, err := proto.Marshal(&api.LogEntry{Commands: []*api.LogCommand{m}})
	if err != nil {
		return nil, fmt.Errorf("encode a command: %w", err)
	}
	if len(payload) > maxEntryBytes {
		return nil, fmt.Errorf("%w: it takes %d bytes, and the limit is %d", ErrTooLarge, len(payload), maxEntryBytes)
	}
	return payload, nil
}

// encodeEntry returns an entry with the commands of all payloads.
func encodeEntry(payloads ...[]byte) []byte {
	size := entryHeader
	for _, p := range payloads {
		size += len(p)
	}
	entry := make([]byte, entryHeader, size)
	for _, p := range payloads {
		entry = append(entry, p...)
	}
	entry[0] = entryVersion
	binary.LittleEndian.PutUint32(entry[1:], crc32.Checksum(entry[entryHeader:], castagnoli))
	return entry
}

// checkEntry checks an entry and returns its payload.
func checkEntry(entry []byte) ([]byte, error) {
	if len(entry) < entryHeader {
		return nil, fmt.Errorf("an entry of %d bytes is cut off", len(entry))
	}
	if v := entry[0]; v != entryVersion && v != oldFormat {
		return nil, versionError(int(v))
	}
	if crc32.Checksum(entry[entryHeader:], castagnoli) != binary.LittleEndian.Uint32(entry[1:]) {
		return nil, errDamaged
	}
	return entry[entryHeader:], nil
}

// entry is a decoded entry of the log. At most one of its fields is set.
type entry struct {
	commands    []state.Command
	oldCommands []*api.LogCommand // of the previous format
	migrated    *api.MigratedPart
}

func decodeEntry(data []byte) (*entry, error) {
	payload, err := checkEntry(data)
	if err != nil {
		return nil, err
	}
	var m api.LogEntry
	if err := proto.Unmarshal(payload, &m); err != nil {
		return nil, fmt.Errorf("decode an entry: %w", err)
	}
	if data[0] == oldFormat {
		return &entry{oldCommands: m.GetCommands()}, nil
	}
	commands := make([]state.Command, len(m.GetCommands()))
	for i, c := range m.GetCommands() {
		if commands[i], err = stateCommand(c); err != nil {
			return nil, fmt.Errorf("command %d: %w", i, err)
		}
	}
	return &entry{commands: commands, migrated: m.GetMigrated()}, nil
}

func versionError(have int) error {
	if have > format {
		return fmt.Errorf("it has format %d, written by a newer version of fletch, and this one reads format %d: run the newer version", have, format)
	}
	return fmt.Errorf("it has format %d, but this version of fletch reads format %d", have, format)
}

// errUnknownKind means that this version does not know the kind of a message.
var errUnknownKind = errors.New("its kind is unknown, perhaps because a newer version of fletch has written it: run the newer version")
