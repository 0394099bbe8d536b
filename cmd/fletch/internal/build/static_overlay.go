package build

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// addedFile is the name of the file that a static build adds to the job's packages.
const addedFile = "fletch_static_program.go"

// renamedMain is the name of the job's own function main in a static program.
const renamedMain = "fletchJobMain"

// mainFile calls staticPackage with the function Job, the job's main function or nil, and local.Main.
const mainFile = `package main

import fletchLocal "` + localPackage + `"
import fletchStatic "` + staticPackage + `"

func main() { fletchStatic.Main(Job, %s, fletchLocal.Main) }
`

// importFile delays the initialisation of a package until the job's arguments and time zone are known: see staticPackage.
const importFile = "package %s\n\nimport _ \"" + staticPackage + "\"\n"

// writeStaticOverlay writes the overlay that turns the job into a static program, and returns its path. The job's own
// files stay as they are.
func (b *builder) writeStaticOverlay(packages listing) (path string, err error) {
	files, err := b.staticFiles(packages)
	if err != nil {
		return "", err
	}
	dir := filepath.Join(b.config.Dir, "overlay")
	if err := os.RemoveAll(dir); err != nil {
		return "", err
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return "", err
	}
	combined := maps.Clone(b.user.overlay)
	for i, name := range slices.Sorted(maps.Keys(files)) {
		combined[name] = filepath.Join(dir, strconv.Itoa(i)+"-"+filepath.Base(name))
		if err := os.WriteFile(combined[name], files[name], 0o644); err != nil {
			return "", err
		}
	}
	return combined.write(dir)
}

// overlayCopy matches what precedes the name of one of the job's files in a compiler's message about its copy.
var overlayCopy = regexp.MustCompile(`(?m)^(.*/)?overlay/\d+-`)

// withOriginalNames makes the compiler's messages name the job's files instead of their copies.
func withOriginalNames(err error) error {
	return errors.New(overlayCopy.ReplaceAllString(err.Error(), "./"))
}

// staticFiles returns the files that a static build adds or changes, by path.
func (b *builder) staticFiles(packages listing) (map[string][]byte, error) {
	embedded := packages.embeddedDirs()
	if embedded[b.job.Dir] {
		return nil, unavailable("go:embed includes the Go files of %s, which the build has to change: narrow its pattern", b.job.Name)
	}
	files := map[string][]byte{}
	executor := packages.reachable(staticPackage, func(*listedPackage) bool { return true })
	moduleCache := filepath.Clean(b.user.env["GOMODCACHE"]) + string(filepath.Separator)
	for name, p := range packages {
		isJobs := p.Module != nil && !p.inEngine() && executor[name] == nil
		changeable := !strings.HasPrefix(p.Dir, moduleCache) && !embedded[p.Dir]
		if isJobs && changeable {
			files[filepath.Join(p.Dir, addedFile)] = fmt.Appendf(nil, importFile, p.Name)
		}
	}
	jobMain := "nil"
	for _, name := range b.job.Files {
		path := filepath.Join(b.job.Dir, name)
		text, err := os.ReadFile(b.user.overlay.actual(path))
		if err != nil {
			return nil, err
		}
		if renamed, found := renameMain(text); found {
			files[path], jobMain = renamed, renamedMain
		}
	}
	files[filepath.Join(b.job.Dir, addedFile)] = fmt.Appendf(nil, mainFile, jobMain)
	return files, nil
}

// embeddedDirs returns the directories whose Go files a package embeds. A file that is added there would be embedded too.
func (l listing) embeddedDirs() map[string]bool {
	dirs := map[string]bool{}
	for _, p := range l {
		for _, name := range p.EmbedFiles {
			if filepath.Ext(name) == ".go" {
				dirs[filepath.Dir(filepath.Join(p.Dir, name))] = true
			}
		}
	}
	return dirs
}

// renameMain renames the function main of a Go file, if it has one. No line moves.
func renameMain(text []byte) (renamed []byte, found bool) {
	positions := token.NewFileSet()
	file, _ := parser.ParseFile(positions, "", text, parser.SkipObjectResolution) //nolint:errcheck // the compiler reports it
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.Name == "main" {
			at := positions.File(f.Pos()).Offset(f.Name.Pos())
			return slices.Concat(text[:at], []byte(renamedMain), text[at+len("main"):]), true
		}
	}
	return nil, false
}
