package plugins

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// staticFile returns a program, its manifest, and the file that fletch build makes of both.
func staticFile(t *testing.T, platform string) (program, manifest, file []byte) {
	t.Helper()
	program = bytes.Repeat([]byte("a program "), 1000)
	manifest, err := (&Manifest{Static: platform, Size: int64(len(program)), SHA256: sumOf(program)}).Append(nil)
	if err != nil {
		t.Fatal(err)
	}
	var packed bytes.Buffer
	if err := PackStatic(&packed, write(t, manifest), write(t, program)); err != nil {
		t.Fatal(err)
	}
	return program, manifest, packed.Bytes()
}

func openPacked(t *testing.T, file []byte) *Packed {
	t.Helper()
	p, err := OpenPacked(write(t, file))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	return p
}

func TestStaticFileIsDivided(t *testing.T) {
	program, manifest, file := staticFile(t, ThisPlatform)
	p, dir := openPacked(t, file), t.TempDir()
	if err := errors.Join(p.CheckPlatform(), p.Program(dir+"/program"), p.Plugin(dir+"/plugin")); err != nil || !p.IsStatic() {
		t.Fatalf("static: %v, error: %v", p.IsStatic(), err)
	}
	for name, want := range map[string][]byte{"program": program, "plugin": manifest} {
		if have, err := os.ReadFile(filepath.Join(dir, name)); err != nil || !bytes.Equal(have, want) {
			t.Errorf("the %s has %d bytes, want %d (%v)", name, len(have), len(want), err)
		}
	}
	if _, err := OpenPacked(dir + "/plugin"); !errors.Is(err, ErrDamaged) {
		t.Errorf("a manifest without its program: %v", err)
	}
}

func TestDamagedStaticFile(t *testing.T) {
	_, _, file := staticFile(t, ThisPlatform)
	file[100]++
	if err := openPacked(t, file).Program(t.TempDir() + "/program"); !errors.Is(err, ErrDamaged) {
		t.Errorf("a changed byte: %v", err)
	}
	if openPacked(t, file[:len(file)-1]).HasProgram() {
		t.Error("a truncated file has a program")
	}
}

func TestStaticFileOfAnotherPlatform(t *testing.T) {
	_, _, file := staticFile(t, "plan9/mips")
	if err := openPacked(t, file).CheckPlatform(); err == nil || !strings.Contains(err.Error(), `is a program for "plan9/mips"`) {
		t.Errorf("got %v", err)
	}
}
