package zstdenc

import "golang.org/x/sys/cpu"

// assembly says that the loops in assembly are used. Tests switch it off, to compare them with those in Go.
var assembly = cpu.X86.HasBMI2

// addGroupsBMI2 is huffmanCode.addGroups with shifts that take one instruction. It doesn't check the size of buf.
//
//go:noescape
func addGroupsBMI2(h *huffmanCode, w *bitWriter, buf, data []byte)

// addSequencesBMI2 is the same for sequenceCodes.addSequences.
//
//go:noescape
func addSequencesBMI2(codes *[fields]fseCode, w *bitWriter, buf []byte, coded []codedSequence, s *states)
