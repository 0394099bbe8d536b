package object

import (
	"bytes"
	"slices"
	"sync/atomic"

	"fletch/internal/base/files/manifest"
)

// parsedManifest remembers the parts of the latest manifest. A commit looks at it several times, and parsing 100,000
// parts takes a large share of its time.
type parsedManifest struct{ last atomic.Pointer[splitManifest] }

type splitManifest struct {
	text  []byte
	parts []manifest.Part
	rest  []byte // encoded, so that each caller gets maps of its own
}

// parse is manifest.Parse.
func (p *parsedManifest) parse(text []byte) manifest.Manifest {
	if last := p.last.Load(); last != nil && bytes.Equal(last.text, text) {
		m := manifest.Parse(last.rest)
		m.Parts = slices.Clone(last.parts)
		return m
	}
	m := manifest.Parse(text)
	p.remember(m, text)
	return m
}

// remember notes that a text is the encoding of m.
func (p *parsedManifest) remember(m manifest.Manifest, text []byte) {
	parts := slices.Clone(m.Parts)
	m.Parts = nil
	p.last.Store(&splitManifest{text, parts, m.Encode()})
}
