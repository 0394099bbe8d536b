package ledger

import (
	"context"
	"slices"

	"fletch/internal/base/plan"
)

// originals has the consumed files that listed ones may repeat. The keys say which are wanted.
type originals struct {
	names map[string]string // by head
	moves map[stamp][]original
	// The search ends when no name is empty, and no stamp lacks an original for each of its listed files.
	unnamed int
	lacking map[stamp]int
}

// stamp is what a file keeps when it is moved.
type stamp struct {
	size          int64
	version, head string
}

// original is a consumed file under its latest name.
type original struct {
	Input
	arguments Arguments
}

// want asks for the originals of a listed file. matches are its consumed prefixes, and repeated is the head of one.
func (o *originals) want(f Input, matches []prefix, repeated string) {
	if _, wanted := o.names[repeated]; repeated != "" && !wanted {
		o.names[repeated] = ""
		o.unnamed++
	}
	for _, p := range matches {
		if f.OnDisk() && p.length == f.length {
			o.lacking[stamp{f.Size, f.Version, p.head}]++
		}
	}
}

func (o *originals) isComplete() bool { return o.unnamed == 0 && len(o.lacking) == 0 }

func (p *Position) findOriginals(ctx context.Context, o *originals) error {
	if o.isComplete() {
		return nil
	}
	passed := map[[2]string]bool{} // names and versions that a later entry has recorded again, or moved
	return p.ledger.each(ctx, 0, func(e *Entry) bool {
		for _, in := range e.Inputs {
			if in.Use == Loaded || e.Position != p.Name {
				continue
			}
			if name, wanted := o.names[in.Head]; wanted && name == "" {
				o.names[in.Head] = in.Name
				o.unnamed--
			}
			key := stamp{in.Size, in.Version, in.Head}
			if o.lacking[key] == 0 || passed[[2]string{in.Name, in.Version}] {
				continue
			}
			o.moves[key] = append(o.moves[key], original{in, e.Arguments()})
			if o.lacking[key]--; o.lacking[key] == 0 {
				delete(o.lacking, key)
			}
			passed[[2]string{in.Name, in.Version}] = true
			if in.Use == Moved {
				passed[[2]string{in.Was, in.Version}] = true
			}
		}
		return !o.isComplete() && e.Repair != plan.Rebuild
	})
}

// claim returns the vanished file that a listed one is, or nil. Each stands for only one.
func (o *originals) claim(f Input, source Files) (*original, error) {
	for _, head := range []string{f.Head, f.storedHead} {
		key := stamp{f.Size, f.Version, head}
		for i, was := range o.moves[key] {
			gone, err := source.IsGone(was.Input)
			if err != nil {
				return nil, err
			}
			if gone && f.IsMoveOf(was.Input) {
				o.moves[key] = slices.Delete(o.moves[key], i, i+1)
				return &was, nil
			}
		}
	}
	return nil, nil
}
