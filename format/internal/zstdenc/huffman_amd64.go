package zstdenc

import "golang.org/x/sys/cpu"

// assembly says that the loop in assembly is used. Tests switch it off, to compare it with that in Go.
var assembly = cpu.X86.HasBMI2

// addGroupsBMI2 is huffmanCode.addGroups with shifts that take one instruction. It doesn't check the size of buf.
//
//go:noescape
func addGroupsBMI2(h *huffmanCode, w *bitWriter, buf, data []byte)
