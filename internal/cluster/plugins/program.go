package plugins

import (
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
)

// ThisPlatform is the system and the architecture of this program, such as linux/amd64.
const ThisPlatform = runtime.GOOS + "/" + runtime.GOARCH

// BuildID returns a short ID of everything in which this program must agree with the plugins that it opens, for people
// to compare. It is empty if the program does not record how it was built.
func BuildID() string { return buildID() }

var buildID = sync.OnceValue(func() string {
	build, err := ThisBuild()
	if err != nil {
		return ""
	}
	text, err := json.Marshal(map[string]any{"build": build, "sources": Shared()})
	if err != nil {
		panic(fmt.Sprintf("plugins: describe this program: %v", err)) // strings can always be encoded
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:6])
})

// ReadPlatform returns the platform of a plugin or a static job whose SHA-256 is known. It does not check the rest of
// the file as Preflight does.
func ReadPlatform(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	m, err := readManifest(f, info.Size())
	if err != nil {
		return "", err
	}
	if m.Static != "" {
		return m.Static, nil
	}
	build, err := buildinfo.Read(io.NewSectionReader(f, 0, m.Size))
	if err != nil {
		return "", err
	}
	return setting(build, "GOOS") + "/" + setting(build, "GOARCH"), nil
}
