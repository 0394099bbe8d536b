package master

import (
	"sync"

	"fletch/internal/cluster/plugins"
)

// platforms knows for which platform each plugin was built. It is safe for concurrent use.
type platforms struct {
	byPlugin sync.Map // by SHA-256; empty while the plugin is being read, and if it can't be read
}

// read reads the platform of a plugin, unless that was done before or is being done.
func (p *platforms) read(sha256, path string) {
	if !p.claim(sha256) {
		return
	}
	platform, err := plugins.ReadPlatform(path)
	if err != nil {
		return // the workers report what is wrong with the plugin
	}
	p.byPlugin.Store(sha256, platform)
}

// claim reports whether the caller is the first to read a plugin.
func (p *platforms) claim(sha256 string) bool {
	_, claimed := p.byPlugin.LoadOrStore(sha256, "")
	return !claimed
}

// of returns the platform of a plugin, or "" if it is not known.
func (p *platforms) of(sha256 string) (platform string, claimed bool) {
	value, claimed := p.byPlugin.Load(sha256)
	platform, _ = value.(string)
	return platform, claimed
}

// forget drops the plugins that no job needs.
func (p *platforms) forget(needed map[string]bool) {
	for sha256 := range p.byPlugin.Range {
		if !needed[sha256.(string)] {
			p.byPlugin.Delete(sha256)
		}
	}
}

// platformOf is platforms.of for the loop. A plugin that arrived while another master led is read in the background.
func (l *leader) platformOf(sha256 string) string {
	platform, claimed := l.platforms.of(sha256)
	if path, here := l.plugins.Path(sha256); !claimed && here {
		l.work.Go(func() { l.platforms.read(sha256, path) })
	}
	return platform
}
