package storage

import (
	"testing"

	"fletch/internal/sys/vfs"
)

// Tests that use package storagetest can't be in this package, which it imports.

var WritePart = writePart

// Deaths is deathsOn. crash calls a function as the mortal process.
func Deaths(t *testing.T, test func(t *testing.T, crash func(func() error) error)) {
	deathsOn(t, vfs.OS{}, func(t *testing.T, m *mortal) { test(t, m.run) })
}

// BeforeSwap uses beforeSwap until the test ends.
func BeforeSwap(t *testing.T, path string, other func()) { use(t, beforeSwap(path, other)) }
