package plugins

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// Manifest describes a plugin. fletch build writes it. The same source gives the same manifest.
type Manifest struct {
	Format  int    `json:"format"`
	Fletch  string `json:"fletch"`  // the version of the fletch that built it
	Package string `json:"package"` // the job's import path
	// Root and ModuleCache are the directories in which fletch's packages and those of other modules were compiled.
	// They are empty if the build does not record them, as with -trimpath.
	Root        string            `json:"root,omitempty"`
	ModuleCache string            `json:"module_cache,omitempty"`
	Sources     map[string]string `json:"sources"` // the hash of each package that the plugin shares with fletch, by import path
	Size        int64             `json:"size"`    // of the shared object, which precedes the manifest
	SHA256      string            `json:"sha256"`  // of the shared object
	// Static is set if the job is linked into its program: it names the program's platform, such as linux/arm64. Size and
	// SHA256 then describe the program. A cluster gets the manifest alone, in place of a plugin.
	Static string `json:"static,omitempty"`
}

const (
	manifestFormat = 1
	manifestMagic  = "FLETCH PLUGIN 1\n"
	footerBytes    = 8 + len(manifestMagic) // the last bytes of the file: the manifest's length, little-endian, and the magic

	// maxManifest limits the size of the manifest. This is enough for thousands of packages with hashes of 64
	// characters.
	maxManifest = 1 << 20
)

// Append appends the manifest and its footer to dst, in the form that they have at the end of a plugin.
func (m *Manifest) Append(dst []byte) ([]byte, error) {
	stamped := *m
	stamped.Format = manifestFormat
	text, err := json.Marshal(&stamped)
	if err != nil {
		return nil, err
	}
	if len(text) > maxManifest {
		return nil, fmt.Errorf("the manifest has %d bytes, more than %d", len(text), maxManifest)
	}
	dst = append(dst, text...)
	dst = binary.LittleEndian.AppendUint64(dst, uint64(len(text)))
	return append(dst, manifestMagic...), nil
}

// verify compares the SHA-256 of a shared object with the one in its manifest.
func (m *Manifest) verify(sha256 string) error {
	if sha256 != m.SHA256 {
		return fmt.Errorf("%w: the SHA-256 of its shared object is %s, but its manifest says %s", ErrDamaged, sha256, m.SHA256)
	}
	return nil
}

// errNoManifest means that the file does not end like a file from fletch build.
var errNoManifest = errors.New("there is no manifest")

// readManifest reads the manifest at the end of the plugin in a file of the given size.
func readManifest(r io.ReaderAt, size int64) (*Manifest, error) {
	p, err := readPacked(r, size)
	if err != nil {
		return nil, err
	}
	size = p.plugin
	if size < int64(footerBytes) {
		return nil, errNoManifest
	}
	footer := make([]byte, footerBytes)
	if _, err := r.ReadAt(footer, size-int64(footerBytes)); err != nil {
		return nil, fmt.Errorf("read the end of the plugin: %w", err)
	}
	if string(footer[8:]) != manifestMagic {
		return nil, errNoManifest
	}
	length := binary.LittleEndian.Uint64(footer)
	if length > maxManifest || int64(length) > size-int64(footerBytes) {
		return nil, fmt.Errorf("the manifest's length is %d bytes: it must be at most %d, and less than the file's", length, maxManifest)
	}
	text := make([]byte, length)
	at := size - int64(footerBytes) - int64(length)
	if _, err := r.ReadAt(text, at); err != nil {
		return nil, fmt.Errorf("read the manifest: %w", err)
	}
	var m Manifest
	if err := json.Unmarshal(text, &m); err != nil {
		return nil, fmt.Errorf("read the manifest: %w", err)
	}
	switch {
	case m.Format != manifestFormat:
		return nil, fmt.Errorf("the manifest has format %d, but this fletch reads format %d", m.Format, manifestFormat)
	case m.Static != "" && at == 0: // it was separated from its program
	case m.Size != at:
		return nil, fmt.Errorf("the manifest describes a shared object of %d bytes, but follows one of %d bytes", m.Size, at)
	}
	return &m, nil
}
