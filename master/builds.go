package master

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"fletch/api"
	"fletch/plugins"
)

// builds knows which workers' programs can open which plugins. It is safe for concurrent use.
type builds struct {
	mu struct {
		sync.Mutex
		programs map[string]*plugins.Program // by build
		needs    map[string]*plugins.Needs   // by SHA-256; nil while they are being read, and if they can't be read
		verdicts map[plugin]string           // results of incompatibility
	}
}

// plugin identifies a plugin and the build of a worker's program.
type plugin struct{ sha256, build string }

// maxBuilds limits how many builds are remembered. It is far more than a cluster has.
const maxBuilds = 1000

// learn remembers a worker's description of its program, and returns its build.
func (b *builds) learn(description []byte) (build string) {
	build = plugins.BuildID(description)
	b.mu.Lock()
	defer b.mu.Unlock()
	if build == "" || b.mu.programs[build] != nil || len(b.mu.programs) >= maxBuilds {
		return build
	}
	if p, err := plugins.ParseProgram(description); err == nil {
		if b.mu.programs == nil {
			b.mu.programs = map[string]*plugins.Program{}
		}
		b.mu.programs[build] = p
	}
	return build
}

// platforms returns the distinct platforms of those workers that are connected, in order.
func (b *builds) platforms(workers []*api.Worker) (platforms []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, w := range workers {
		if program := b.mu.programs[w.GetBuild()]; program != nil {
			platforms = append(platforms, api.Text(program.Machine()))
		}
	}
	slices.Sort(platforms)
	return slices.Compact(platforms)
}

// read reads what a plugin needs, unless that was done before or is being done.
func (b *builds) read(sha256, path string) {
	if !b.claim(sha256) {
		return
	}
	needs, err := plugins.ReadNeeds(path)
	if err != nil {
		return // the workers report what is wrong with the plugin
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.mu.needs[sha256] = needs
}

// claim reports whether the caller is the first to read what a plugin needs.
func (b *builds) claim(sha256 string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, claimed := b.mu.needs[sha256]; claimed {
		return false
	}
	if b.mu.needs == nil {
		b.mu.needs = map[string]*plugins.Needs{}
	}
	b.mu.needs[sha256] = nil
	return true
}

// incompatibility returns why workers of a build can't open a plugin: with their own program if ownProgram is true, and otherwise with any.
// It returns "" if they can, or if too little is known. known is false if reading the plugin's needs has not started.
func (b *builds) incompatibility(sha256, build string, ownProgram bool) (why string, knownProgram bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	needs, known := b.mu.needs[sha256]
	program := b.mu.programs[build]
	if needs == nil || program == nil {
		return "", known
	}
	if needs, has := needs.Machine(), program.Machine(); needs != has {
		return fmt.Sprintf("the job was built for %s, and this worker is for %s: build it with GOARCH=%s and --static", needs, has, path.Base(has)), true
	}
	if !ownProgram {
		return "", true
	}
	why, found := b.mu.verdicts[plugin{sha256, build}]
	if !found {
		why = describeDifferences(needs.Differences(program, "the worker's"))
		if b.mu.verdicts == nil {
			b.mu.verdicts = map[plugin]string{}
		}
		b.mu.verdicts[plugin{sha256, build}] = why
	}
	return why, true
}

// maxDifferences is how many differences between a plugin and a program are named.
const maxDifferences = 2

func describeDifferences(differences []string) string {
	more := ""
	switch n := len(differences); {
	case n == 0:
		return ""
	case n > maxDifferences:
		more = fmt.Sprintf("; and %d more", n-maxDifferences)
		differences = differences[:maxDifferences]
	}
	return "the job's plugin was built for another fletch (" + strings.Join(differences, "; ") + more +
		"): upgrade the workers and the fletch that submits the job to 1.1 or later, so that the job brings its program"
}

// forget drops what is known about plugins that no job needs.
func (b *builds) forget(needed map[string]bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.mu.needs, func(sha256 string, _ *plugins.Needs) bool { return !needed[sha256] })
	maps.DeleteFunc(b.mu.verdicts, func(p plugin, _ string) bool { return !needed[p.sha256] })
}

// incompatibility is builds.incompatibility for the loop. If a plugin arrived while another master led, its needs are read in the
// background.
func (l *leader) incompatibility(sha256, build string, ownProgram bool) string {
	why, known := l.builds.incompatibility(sha256, build, ownProgram)
	if path, here := l.plugins.Path(sha256); !known && here {
		l.work.Go(func() error {
			l.builds.read(sha256, path)
			return nil
		})
	}
	return why
}
