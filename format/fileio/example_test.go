package fileio_test

import (
	"archive/zip"
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"fletch/engine"
	"fletch/format/fileio"
	"fletch/local"
)

func ExampleRead() {
	dir, _ := os.MkdirTemp("", "scans")
	defer os.RemoveAll(dir)
	os.WriteFile(filepath.Join(dir, "letter.pdf"), []byte("%PDF-1.7 ..."), 0o644)
	os.WriteFile(filepath.Join(dir, "nothing.pdf"), nil, 0o644)

	files, err := local.Collect(context.Background(), fileio.Read(engine.NewJob("scans"), dir))
	for _, f := range files {
		fmt.Printf("%s %d %q\n", filepath.Base(f.Path), f.Size, f.Content)
	}
	fmt.Println(err)
	// Output:
	// letter.pdf 12 "%PDF-1.7 ..."
	// nothing.pdf 0 ""
	// <nil>
}

// The logs in a zip archive are read line by line, so they may be larger than memory.
func ExampleProcess() {
	archive, _ := os.CreateTemp("", "logs*.zip")
	defer os.Remove(archive.Name())
	z := zip.NewWriter(archive)
	w, _ := z.Create("may/pump.log")
	io.WriteString(w, "started\nALARM too hot\nstopped\n")
	if err := errors.Join(z.Close(), archive.Close()); err != nil {
		fmt.Println(err)
	}

	alarms := fileio.Process(engine.NewJob("alarms"), archive.Name(), func(_ *engine.Task, f fileio.File, r io.Reader, emit func(string)) error {
		lines := bufio.NewScanner(r)
		for lines.Scan() {
			if what, ok := strings.CutPrefix(lines.Text(), "ALARM "); ok {
				emit(f.Member + ": " + what)
			}
		}
		return lines.Err()
	}, fileio.Members("**/*.log"))
	fmt.Println(local.Collect(context.Background(), alarms))
	// Output: [may/pump.log: too hot] <nil>
}
