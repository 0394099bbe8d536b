package plugins

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// TestPacked packs a plugin and a program into a file. Both come out as they were, and the file is still the plugin.
func TestPacked(t *testing.T) {
	plugin, this, sources := fitting(t)
	program := bytes.Repeat([]byte("a program "), 1000)
	dir := t.TempDir()
	programPath := filepath.Join(dir, "program")
	if err := os.WriteFile(programPath, program, 0o600); err != nil {
		t.Fatal(err)
	}
	var packed bytes.Buffer
	if err := Pack(&packed, write(t, plugin), programPath); err != nil {
		t.Fatal(err)
	}
	path := write(t, packed.Bytes())
	if _, err := preflight(path, sumOf(packed.Bytes()), this, sources, false); err != nil {
		t.Errorf("the file is no plugin: %v", err)
	}
	if _, err := ReadPlatform(path); err != nil {
		t.Error(err)
	}
	p, err := OpenPacked(path)
	if err != nil || !p.HasProgram() {
		t.Fatalf("it has no program: %v", err)
	}
	defer p.Close()
	for name, part := range map[string]struct {
		write func(string) error
		want  []byte
	}{"plugin": {p.Plugin, plugin}, "program": {p.Program, program}} {
		path := filepath.Join(dir, name+"-alone")
		if err := part.write(path); err != nil {
			t.Fatal(err)
		}
		have, err := os.ReadFile(path)
		if err != nil || !bytes.Equal(have, part.want) {
			t.Errorf("the %s has %d bytes, want %d (%v)", name, len(have), len(part.want), err)
		}
		if err := part.write(path); !errors.Is(err, os.ErrExist) {
			t.Errorf("the %s overwrites a file: %v", name, err)
		}
	}
	alone, err := OpenPacked(write(t, plugin))
	if err != nil || alone.HasProgram() {
		t.Errorf("a plugin alone has a program, or an error: %v", err)
	}
	if err := alone.Close(); err != nil {
		t.Error(err)
	}
}

// TestPackedIsDamaged changes each byte behind the plugin. Either that is noticed, or the program is as it was: some bits mean nothing.
func TestPackedIsDamaged(t *testing.T) {
	program, want := filepath.Join(t.TempDir(), "program"), bytes.Repeat([]byte("a program "), 1000)
	if err := os.WriteFile(program, want, 0o600); err != nil {
		t.Fatal(err)
	}
	plugin := bytes.Repeat([]byte("plugin"), 100)
	var packed bytes.Buffer
	if err := Pack(&packed, write(t, plugin), program); err != nil {
		t.Fatal(err)
	}
	whole := packed.Bytes()
	for at := len(plugin); at < len(whole)-len(packedMagic); at++ {
		text := bytes.Clone(whole)
		text[at] ^= 0x10
		p, err := OpenPacked(write(t, text))
		if err != nil {
			continue
		}
		out := filepath.Join(t.TempDir(), "out")
		if err := errors.Join(p.Program(out), p.Close()); err != nil {
			continue
		}
		if have, err := os.ReadFile(out); err != nil || !bytes.Equal(have, want) {
			t.Errorf("the program is wrong with byte %d of %d changed (%v)", at-len(plugin), len(whole)-len(plugin), err)
		}
	}
}
