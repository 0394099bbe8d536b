package plugins

import (
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
)

// ThisPlatform is the system and the architecture of this program, such as linux/amd64.
const ThisPlatform = runtime.GOOS + "/" + runtime.GOARCH

// Program describes everything in which a program must agree with the plugins that it opens. Another process can use it
// to find out which plugins the program can open.
type Program struct {
	Build   *Build            `json:"build"`
	Sources map[string]string `json:"sources"` // as Shared returns them
}

// ThisProgram returns the description of this program, for ParseProgram. It returns nil if the program does not record
// how it was built.
func ThisProgram() []byte { return thisProgram() }

var thisProgram = sync.OnceValue(func() []byte {
	build, err := ThisBuild()
	if err != nil {
		return nil
	}
	text, err := json.Marshal(&Program{build, Shared()})
	if err != nil {
		panic(fmt.Sprintf("plugins: describe this program: %v", err)) // strings can always be encoded
	}
	return text
})

// ParseProgram parses a description that ThisProgram has returned, in this or another build.
func ParseProgram(text []byte) (*Program, error) {
	var p Program
	if err := json.Unmarshal(text, &p); err != nil {
		return nil, fmt.Errorf("read the description of a program: %w", err)
	}
	if p.Build == nil {
		return nil, errors.New("the description of a program does not say how it was built")
	}
	return &p, nil
}

// BuildID returns a short ID of a program's description, for people to compare. Programs with the same ID can open the
// same plugins.
func BuildID(description []byte) string {
	if len(description) == 0 {
		return ""
	}
	sum := sha256.Sum256(description)
	return hex.EncodeToString(sum[:6])
}

// Machine returns the kind of machine that the program runs on, such as linux/amd64.
func (p *Program) Machine() string { return machineOf(p.Build) }

func machineOf(b *Build) string { return b.Settings["GOOS"] + "/" + b.Settings["GOARCH"] }

// Needs is what a plugin requires of a program that opens it.
type Needs struct {
	manifest *Manifest
	build    *buildinfo.BuildInfo // nil for a static job
}

// ReadNeeds reads the needs of a plugin whose SHA-256 is known. It does not check the rest of the file as Preflight
// does.
func ReadNeeds(path string) (*Needs, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	m, err := readManifest(f, info.Size())
	if err != nil {
		return nil, err
	}
	if m.Static != "" {
		return &Needs{manifest: m}, nil
	}
	build, err := buildinfo.Read(io.NewSectionReader(f, 0, m.Size))
	if err != nil {
		return nil, err
	}
	return &Needs{m, build}, nil
}

// Machine returns the kind of machine that the plugin needs, such as linux/amd64.
func (n *Needs) Machine() string {
	if n.build == nil {
		return n.manifest.Static
	}
	return machineOf(buildOf(n.build))
}

// Differences lists the reasons why a program can't open the plugin. name is the program's name in the text. The list
// is empty if it can.
func (n *Needs) Differences(p *Program, name string) []string {
	if n.build == nil {
		return []string{"it is a static program"}
	}
	return differences(n.manifest, n.build, p.Build, p.Sources, name)
}
